#!/usr/bin/env bash
# Boots the disks in the working directory. The guest runs the script $1 of its second disk, and this prints the output.
# The other arguments are for qemu. They should include -icount, for a clock that counts instructions: with real time,
# the members' timers alone can saturate an emulated processor.
cache=$(cd "$(dirname "$0")/../../.." && pwd)/.cache
run="mount -r /dev/vdb /mnt && bash /mnt/$1 > /dev/ttyS1 2>&1"
exec timeout --foreground 2h qemu-system-x86_64 -accel tcg -cpu Nehalem -nodefaults \
  -display none -no-reboot -serial "file:$cache/guest-console.log" -serial stdio \
  -kernel "$cache"/guest-root/boot/vmlinuz-* -initrd "$cache/guest-root/boot/small.img" \
  -drive file=root.img,format=raw,if=virtio,cache=unsafe -drive file=in.img,format=raw,if=virtio,readonly=on \
  -append "root=/dev/vda rw console=ttyS0 quiet panic=1 mitigations=off cryptomgr.notests \
    systemd.default_timeout_start_sec=600 systemd.run=\"sh -c '$run'\"" "${@:2}"
