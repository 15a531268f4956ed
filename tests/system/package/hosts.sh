# shellcheck shell=bash
# Three systemd-nspawn containers on one bridge. Each boots from an overlay of $base; all changes go to $dir, a tmpfs.
: "${base:?}" "${dir:?}"
hosts=() containers=() switch=

HOST_PACKAGES=(systemd-sysv ca-certificates curl iproute2 nftables nodejs mandoc zsh fish ${GLBP_RPM:+rpm})

# Installs what the hosts need into the layer $dir/tools, which leaves $base unchanged.
install_tools() {
    mkdir "$dir"/{tools,work,root}
    unshare --mount bash -e <<END
mount -t overlay overlay -o lowerdir=$base,upperdir=$dir/tools,workdir=$dir/work $dir/root
cp deploy/lib/packages.sh $dir/root/opt/
cd $dir/root
mount -t proc proc proc
mount --rbind /dev dev
cp --remove-destination /etc/hosts /etc/resolv.conf etc/
printf '#!/bin/sh\nexit 101\n' | install -m 755 /dev/stdin usr/sbin/policy-rc.d
rm -f var/lib/man-db/auto-update # indexing the manual pages is slow, and no host needs it
chroot . env -u NO_INSTALL PATH=/usr/local/bin:/usr/sbin:/usr/bin \\
    bash -c '. /opt/packages.sh && install_missing ${HOST_PACKAGES[*]}' </dev/null
END
}

# child PID NAME: the child of that process with that name.
child() {
    local pid pids=()
    read -ra pids 2>/dev/null <"/proc/$1/task/$1/children"
    for pid in "${pids[@]}"; do
        [ "$(cat "/proc/$pid/comm" 2>/dev/null)" != "$2" ] || { echo "$pid"; return; }
    done
    return 1
}
# boot N: in the network of the switch. Ends when the container has.
# Its kernel seems an hour older, so that only end_boot decides whether glbpd takes the host to be booting.
boot() {
    exec nsenter -t "$switch" --net unshare --mount bash -e <<END
mkdir $dir/{upper,work,root}$1
mount -t overlay overlay -o lowerdir=$dir/tools:$base,upperdir=$dir/upper$1,workdir=$dir/work$1 $dir/root$1
cd $dir/root$1
# What this machine starts is not for a host of the test, and what it mounts neither.
rm -rf etc/systemd/system/*.wants etc/fstab usr/sbin/policy-rc.d var/lib/man-db/auto-update var/lib/apt/lists
tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
echo bff-$1 >etc/hostname
cd /
mount -t tmpfs tmpfs /run
umount -l /sys/fs/cgroup
mount -t cgroup2 cgroup2 /sys/fs/cgroup
cgroup=/sys/fs/cgroup/\$(basename $dir)-$1
status=133 # systemd-nspawn's request for a reboot
while [ \$status = 133 ]; do
    mkdir \$cgroup
    echo \$\$ >\$cgroup/cgroup.procs
    status=0
    unshare --time --boottime=3600 systemd-nspawn --quiet --boot --register=no --keep-unit --directory=$dir/root$1 \
        --machine=bff-$1 --network-bridge=br0 --resolv-conf=off --link-journal=no --console=pipe </dev/null || status=\$?
    echo \$\$ >/sys/fs/cgroup/cgroup.procs
    echo 1 >\$cgroup/cgroup.kill
    until find \$cgroup -depth -type d -exec rmdir {} +; do sleep 0.1; done 2>/dev/null
done
END
}
# on N COMMAND…: runs it on host N.
on() {
    local pid=${hosts[$1]}
    shift
    nsenter -t "$pid" --net --uts --ipc --mount --pid env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$@"
}
is_up() {
    local nspawn
    nspawn=$(child "${containers[$1]}" systemd-nspawn) && hosts[$1]=$(child "$nspawn" systemd) &&
        on "$1" systemctl is-active multi-user.target >/dev/null 2>&1
}
is_settled() {
    is_up "$1" || ! kill -0 "${containers[$1]}" 2>/dev/null
}
# end_boot N: glbpd reads the age of the system from this socket.
end_boot() {
    on "$1" touch --no-create --date '1 hour ago' /run/systemd/notify
}
make_host() {
    end_boot "$1"
    on "$1" ip address add "10.77.0.$1/24" dev host0
    on "$1" ip link set host0 up
    on "$1" ip route add default dev host0
    for file in "$dir"/{old,new}.deb deploy/bff/bff.mjs; do
        on "$1" tee "/opt/${file##*/}" <"$file" >/dev/null
    done
    # It does not answer at once, as many do.
    on "$1" tee /etc/systemd/system/bff.service <<<$'[Service]\nExecStart=sh -c "sleep 1; exec node /opt/bff.mjs"' >/dev/null
    on "$1" systemctl start bff
}
clean() {
    local container
    for container in "${containers[@]}"; do
        kill -KILL "$(child "$container" systemd-nspawn)" 2>/dev/null
        wait "$container"
    done
    [ -z "$switch" ] || kill "$switch"
    umount -l "$dir" && rmdir "$dir"
}

# Fails unless all hosts boot.
boot_hosts() {
    local host status=0
    unshare --net sleep infinity &
    switch=$!
    while [ "/proc/$switch/ns/net" -ef /proc/self/ns/net ]; do sleep 0.01; done
    nsenter -t "$switch" --net ip link add br0 up type bridge
    for host in 1 2 3; do
        boot $host >"$dir/boot$host" 2>&1 &
        containers[host]=$!
    done
    for host in 1 2 3; do
        until_true 120 is_settled $host && is_up $host && continue
        status=1
        echo "bff-$host does not boot:" && tail -n 5 "$dir/boot$host"
    done
    return $status
}

# After boot_hosts has failed: true if the machine is to blame. A boot that times out may be our fault, and so may
# a root that does not boot where the machine's own files do.
machine_cannot_boot() {
    local container
    for container in "${containers[@]}"; do
        ! kill -0 "$container" 2>/dev/null || return 1
    done
    [ "$base" = / ] || own_files_cannot_boot
}
own_files_cannot_boot() {
    local base=/ dir containers=() switch='' status
    dir=$(mktemp -d) && mount -t tmpfs tmpfs "$dir" || return 1
    install_tools && ! boot_hosts && machine_cannot_boot
    status=$?
    clean
    return $status
}
