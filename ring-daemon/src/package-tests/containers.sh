# shellcheck shell=bash
# Test hosts with a real systemd: containers that see this machine's programs through an overlay. Sourced by the tests
# beside this file. As root, with the package systemd-container.

declare -A containers=() # the process of each host
scratch=
network=ring-daemon-test-$$
namespaces=()
architecture=$(dpkg --print-architecture)
# shellcheck disable=SC2034 # for tests that use the library, which Debian's Python is too old for
python=$(python3 -c 'import sys; print(sys.executable)')
readarray -t hierarchies < <(findmnt -n -o TARGET -t cgroup2 && findmnt -n -o TARGET -t cgroup -O name=systemd)

await() {
  for _ in $(seq 120); do
    ! "$@" >/dev/null 2>&1 || return 0
    sleep 0.5
  done
  "$@"
}

# Puts the package just built into $scratch as new.deb, and with the lowest version as old.deb.
prepare_packages() {
  scratch=$(mktemp -d)
  cp "$(dirname "${BASH_SOURCE[0]}")"/../../target/packages/ring-daemon_*_"$architecture".deb "$scratch/new.deb"
  dpkg-deb -R "$scratch/new.deb" "$scratch/old"
  sed -i 's/^Version: .*/Version: 0.1.0~snapshot/' "$scratch/old/DEBIAN/control" # that of version 1
  dpkg --compare-versions "$(dpkg-deb -f "$scratch/new.deb" Version)" gt 0.1.0~snapshot
  dpkg-deb -Znone -b "$scratch/old" "$scratch/old.deb"
}

boot() { # the host $1, with the packages in /opt and the network that option $2 of systemd-nspawn gives it
  local root=$scratch/$1/root
  mkdir -p "$scratch/$1"/{changes,work,root}
  mount -t overlay overlay -o "lowerdir=/,upperdir=$scratch/$1/changes,workdir=$scratch/$1/work" "$root"
  cp "$scratch"/*.deb "$root/opt/"
  (
    # Units of one name on two hosts must not share a control group. With version 1 of those, systemd can miss that one is empty.
    for hierarchy in "${hierarchies[@]}"; do
      remove_group "$hierarchy/$network-$1" # of an earlier boot
      mkdir "$hierarchy/$network-$1"
      echo "$BASHPID" >"$hierarchy/$network-$1/cgroup.procs"
    done
    SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1 exec systemd-nspawn -q -M "$network-$1" -D "$root" "$2" --register=no --keep-unit \
      --resolv-conf=off --timezone=off --link-journal=no --console=pipe -b -- --unit=basic.target systemd.firstboot=no
  ) </dev/null >"$scratch/$1/console" 2>&1 &
  containers[$1]=$!
  await on "$1" systemctl is-active basic.target
}

boot_connected() { # the host with the number $1 and the address 10.77.0.$1, on one switch with the others
  if [ ${#namespaces[@]} = 0 ]; then
    namespaces+=("$network-switch")
    ip netns add "$network-switch"
    ip -n "$network-switch" link add switch up type bridge
  fi
  namespaces+=("$network-$1")
  ip netns add "$network-$1"
  ip -n "$network-$1" link add eth0 up type veth peer name "port$1" netns "$network-switch"
  ip -n "$network-$1" address add "10.77.0.$1/24" dev eth0
  ip -n "$network-$1" link set lo up
  ip -n "$network-switch" link set "port$1" master switch up
  boot "$1" "--network-namespace-path=/run/netns/$network-$1"
  rm -f "$scratch/$1/root/usr/sbin/policy-rc.d"
}

reboot_connected() { # the host $1, which has lost its power
  wait "${containers[$1]}" || true
  umount "$scratch/$1/root"
  boot "$1" "--network-namespace-path=/run/netns/$network-$1"
}

remove_group() {
  [ ! -d "$1" ] || find "$1" -depth -type d -delete || true
}

init_of() {
  pgrep -P "${containers[$1]}" -x systemd
}

on() { # the host $1, runs the command that follows
  nsenter -t "$(init_of "$1")" -m -u -i -n -p -r -w env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin LANG=C.UTF-8 "${@:2}"
}

remove_containers() {
  local host name hierarchy
  for name in "${namespaces[@]}"; do
    ip netns del "$name" || true
  done
  for host in "${!containers[@]}"; do
    # No orderly shutdown: after a failed test, that could wait for a unit that never stops.
    kill -s KILL "$(init_of "$host")" 2>/dev/null || kill "${containers[$host]}" 2>/dev/null || true
    wait "${containers[$host]}" 2>/dev/null || true
    for hierarchy in "${hierarchies[@]}"; do
      remove_group "$hierarchy/$network-$host"
    done
    umount "$scratch/$host/root" || return
  done
  rm -rf --one-file-system "$scratch"
}
