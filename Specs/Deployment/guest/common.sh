# shellcheck shell=bash
# How run.sh and chart.sh build their guest.
root=$(cd "$here/../../.." && pwd)
cache=$root/.cache
source "$here/../conda.sh"
fail() { echo "${0##*/}: $*" >&2; exit 1; }

# Packs the kinds $@ into $RELEASE, unless that is set. The guest gets the files in $work/in and the images in $work/oci.
prepare() {
  [ "$(id -u)" -eq 0 ] || fail "building the guest needs root"
  if ! type mmdebstrap qemu-system-x86_64 rpmbuild umoci mke2fs ip &> /dev/null; then
    apt-get update -qq
    apt-get install -y -qq --no-install-recommends mmdebstrap qemu-system-x86 rpm umoci e2fsprogs iproute2 > /dev/null
  fi
  mkdir -p "$cache"
  if ! cmp -s "$here/root.sh" "$cache/guest-root/root.sh"; then
    rm -rf "$cache/guest-root"
    "$here/root.sh" "$cache/guest-root"
    cp "$here/root.sh" "$cache/guest-root"
  fi
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT

  if [ -z "${RELEASE:-}" ]; then
    RELEASE=$work/release
    "$root/Host/packaging/archives.sh" "$RELEASE" linux-x64
    "$root/Host/packaging/packages.sh" "$RELEASE"/*.tar.gz "$@"
  fi
  mkdir "$work/in" "$work/oci"
  tar -C "$work/oci" -xf "$RELEASE"/*-x64.oci.tar
  release_image=$(umoci list --layout "$work/oci")

  # This stands in for Kubernetes' sandbox image.
  echo 'int pause(void); int main(void) { return pause(); }' | cc -static -x c -o "$work/pause" -
  tar -C "$work" -cf "$work/layer.tar" pause
  local image=(--image "$work/oci:localhost/pause:1")
  umoci new "${image[@]}"
  umoci raw add-layer "${image[@]}" "$work/layer.tar"
  umoci config "${image[@]}" --config.entrypoint /pause
}

# Makes the disks that qemu.sh needs, in the new working directory $work.
make_disks() {
  cd "$work"
  tar -C oci -cf in/images.tar oci-layout index.json blobs
  mke2fs -q -t ext4 -d "$cache/guest-root" root.img 12G > /dev/null
  mke2fs -q -t ext4 -d in in.img 1G > /dev/null
}
