/*
 * Loaded with LD_PRELOAD, it gives the files below SLOW_DISK_ROOT a shared bandwidth of SLOW_DISK_BYTES a second.
 * Writes below FULL_DISK_ROOT fail for lack of space.
 * The chaos runs' disk_faults.c would fill the member's memory cgroup with the dirty pages of its undo log.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

static int is_below(int fd, const char *variable)
{
    const char *root = getenv(variable);
    char link[32], path[PATH_MAX] = { 0 };
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return root && readlink(link, path, sizeof path - 1) >= 0 && strncmp(path, root, strlen(root)) == 0;
}

static ssize_t no_space(void)
{
    errno = ENOSPC;
    return -1;
}

static ssize_t paced(int fd, ssize_t written)
{
    static pthread_mutex_t disk = PTHREAD_MUTEX_INITIALIZER;
    if (written <= 0 || !is_below(fd, "SLOW_DISK_ROOT"))
        return written;
    long long nanoseconds = written * 1000000000LL / atoll(getenv("SLOW_DISK_BYTES"));
    struct timespec rest = { nanoseconds / 1000000000, nanoseconds % 1000000000 };
    pthread_mutex_lock(&disk);
    while (nanosleep(&rest, &rest) != 0 && errno == EINTR)
        ;
    pthread_mutex_unlock(&disk);
    return written;
}

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

ssize_t pwrite64(int fd, const void *data, size_t length, off64_t offset)
{
    return is_below(fd, "FULL_DISK_ROOT") ? no_space() : paced(fd, REAL(pwrite64)(fd, data, length, offset));
}

ssize_t pwritev64(int fd, const struct iovec *parts, int count, off64_t offset)
{
    return is_below(fd, "FULL_DISK_ROOT") ? no_space() : paced(fd, REAL(pwritev64)(fd, parts, count, offset));
}
