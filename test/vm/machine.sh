# shellcheck shell=bash
# One emulated machine, without KVM. Its network leads nowhere, and what it writes is gone when it is turned off.
# These functions need the variables disk, the folder that ./disk prints, and work, a folder for the machine's own files.
# shellcheck disable=SC2154

turn_on() {
  port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
  # Go's code for newer processors is slower under emulation.
  qemu-system-x86_64 -accel tcg,thread=multi,tb-size=1024 -cpu Westmere -smp 2 -m 6144 \
    -nodefaults -display none -serial "file:$work/console.log" -device virtio-rng-pci \
    -kernel "$disk/kernel" -initrd "$disk/initrd" \
    -append 'root=/dev/vda rw console=ttyS0 net.ifnames=0 mitigations=off nosoftlockup tsc=reliable no_timer_check cryptomgr.notests' \
    -drive "file=$disk/disk,format=raw,if=virtio,snapshot=on" \
    -nic "user,model=virtio-net-pci,restrict=on,hostfwd=tcp:127.0.0.1:$port-:22" &
  machine=$!
  (await guest 'docker version && getent hosts example.com') || fail "the machine doesn't boot: $(tail -n 30 "$work/console.log")"
}

turn_off() {
  [[ -n "${machine:-}" ]] || return 0
  kill "$machine" || true
  wait "$machine" || true
  machine=
}

# guest SCRIPT runs a script as root, for an hour at most.
guest() {
  timeout --foreground 1h ssh -F none -i "$disk/key" -p "$port" -o BatchMode=yes -o LogLevel=error -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
    -o ConnectTimeout=10 -o ServerAliveInterval=5 -o ServerAliveCountMax=12 root@127.0.0.1 "unset SSH_CLIENT; export ARCH=amd64 PATH=/usr/local/bin:/usr/sbin:/usr/bin; $1"
}
