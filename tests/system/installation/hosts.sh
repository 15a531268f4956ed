# shellcheck shell=bash
# What the page assumes: three systemd hosts with a Vue site and its BFF behind Debian's nginx, certificates and a name server.
# The caller's network namespace holds the bridge, and is the machine of the administrator and of the users.
: "${dir:?}"
name_server=

# await SECONDS COMMAND…: like until_true, with longer pauses, for a condition that is expensive or takes long to come true.
await() {
    until_true "$1" or_pause "${@:2}"
}
or_pause() {
    "$@" || { sleep 0.3; return 1; }
}

# Hosts look names up as on RHEL, where a DNS outage looks like a name that does not exist.
write_host_files() {
    rm -rf etc/systemd/system/*.wants etc/fstab usr/sbin/policy-rc.d var/lib/man-db/auto-update etc/{resolv.conf,hosts}
    rm -rf var/lib/apt/lists # apt would parse them, only to find that a package is installed
    tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
    echo "bff-$1" >etc/hostname
    echo '127.0.0.1 localhost' >etc/hosts
    printf 'search shop.example.com\nnameserver 10.0.0.254\n' >etc/resolv.conf
    sed -i 's/^hosts:.*/hosts: files dns myhostname/' etc/nsswitch.conf
    cat "$dir/ca.crt" >>etc/ssl/certs/ca-certificates.crt
    chroot . useradd --create-home deploy && echo 'deploy ALL=(ALL) NOPASSWD: ALL' >etc/sudoers.d/deploy
    mkdir -p srv/shop
    cp "$OLDPWD/deploy/bff/bff.mjs" srv/
    echo '<title>shop</title>' >srv/shop/index.html
    cat >etc/systemd/system/address.service <<END
[Unit]
Wants=network.target
Before=network.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=ip address add 10.0.0.$1/24 dev host0
ExecStart=ip link set host0 address 02:00:00:00:00:0$1 up
ExecStart=ip route add default dev host0
END
    # Like most apps, it takes a while to start.
    printf '[Service]\nExecStart=sh -c "sleep 3; exec node /srv/bff.mjs --origin %s"\n' \
        https://shop.example.com >etc/systemd/system/bff.service
    echo 'error_log /run/nginx-notices.log notice;' >etc/nginx/modules-enabled/notices.conf # shows each reload
    echo 'server { listen 443 ssl default_server; ssl_reject_handshake on; }' >etc/nginx/sites-enabled/other-names
    # Users of the control reach a host by its name. With glbpd, the page's include adds that name.
    cat >etc/nginx/conf.d/shop.conf <<END
server {
    listen 443 ssl http2;
    server_name shop.example.com$(has_glbpd || echo " bff-$1.shop.example.com");
    ssl_certificate /etc/ssl/site.pem;
    ssl_certificate_key /etc/ssl/site.key;
    location / { root /srv/shop; try_files \$uri /index.html; }
    location /api/ {
        proxy_pass http://127.0.0.1:3000;
        proxy_set_header Host \$host;
    }
}
END
    cp "$dir/shop.pem" etc/ssl/site.pem
    ln -sf site.pem etc/ssl/site.key
    systemctl --quiet --root=. add-wants multi-user.target address.service bff.service nginx.service
}

# run_host N: boots it, and again after every reboot, for which systemd-nspawn exits with 133.
run_host() {
    local cgroup=/sys/fs/cgroup/glbp-installation-$$-$1 status=133
    mkdir "$cgroup" || return
    while [ $status = 133 ]; do
        echo $BASHPID >"$cgroup/cgroup.procs"
        systemd-nspawn --quiet --boot --register=no --keep-unit --directory="$dir/root$1" --machine="bff-$1" \
            --network-bridge=br0 --resolv-conf=off --link-journal=no --console=pipe </dev/null
        status=$?
        echo $BASHPID >/sys/fs/cgroup/cgroup.procs
        echo 1 >"$cgroup/cgroup.kill"
        until find "$cgroup" -depth -type d -exec rmdir {} +; do sleep 0.1; done 2>/dev/null
        ip link delete "vb-bff-$1" 2>/dev/null
        [ $status != 133 ] || mkdir "$cgroup"
    done
}

# power_on N
power_on() {
    run_host "$1" >>"$dir/boot$1" 2>&1 &
    containers[$1]=$!
}

# power_off N: the link goes first, so that the dying processes send no goodbye and no reset.
power_off() {
    ip link set "vb-bff-$1" down && kill -KILL "${hosts[$1]:?}" || return 1
    wait "${containers[$1]}" || true
}

# Writes a new key and certificate to shop.pem.
issue_certificate() {
    openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -CA "$dir/ca.crt" -CAkey "$dir/ca.key" \
        -subj /CN=shop -addext 'subjectAltName=DNS:shop.example.com,DNS:*.shop.example.com' -addext basicConstraints=CA:false \
        -keyout - -out - >"$dir/shop.pem" 2>/dev/null
}

# It serves the hosts only. Users have name servers of their own, for which /etc/hosts stands in.
start_name_server() {
    dnsmasq --keep-in-foreground --no-resolv --conf-file=/dev/null --pid-file --user=root --local=/#/ &
    name_server=$!
}

# await_boot N…: leaves the file "booted" if any of these hosts has booted, and "exited" if the container of any has exited instead.
await_boot() {
    local host status=0
    for host; do
        if await 120 is_settled "$host" && is_up "$host"; then
            touch "$dir/booted"
            continue
        fi
        status=1
        kill -0 "${containers[$host]}" 2>/dev/null || touch "$dir/exited"
        echo "bff-$host does not boot:" && tail -n 5 "$dir/boot$host"
    done
    return $status
}

start_site() {
    local host
    printf '%s\n' '127.0.0.1 localhost' '10.0.0.101 shop.example.com' >"$dir/hosts"
    printf '10.0.0.%s bff-%s.shop.example.com\n' 1 1 2 2 3 3 >>"$dir/hosts"
    mount --bind "$dir/hosts" /etc/hosts && mount -t tmpfs tmpfs /run &&
        umount -l /sys/fs/cgroup && mount -t cgroup2 cgroup2 /sys/fs/cgroup || return 1
    printf '%s\n' 'link set lo up' 'link add br0 address 02:00:00:00:00:fe up type bridge' \
        'address add 10.0.0.25'{4,3}'/24 dev br0' | ip -batch - || return 1
    openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=ca \
        -keyout "$dir/ca.key" -out "$dir/ca.crt" 2>/dev/null && issue_certificate || return 1
    start_name_server
    for host in 1 2 3; do
        mkdir "$dir"/{upper,work,root}$host
        mount -t overlay overlay "$dir/root$host" \
            -o "lowerdir=$dir/../tools:/,upperdir=$dir/upper$host,workdir=$dir/work$host" &&
            (cd "$dir/root$host" && write_host_files $host) || return 1
        power_on $host
    done
    await_boot 1 2 3
}

stop_site() {
    local container
    [ -z "$name_server" ] || kill "$name_server"
    for container in "${containers[@]}"; do
        kill -KILL "$(child "$container" systemd-nspawn)" 2>/dev/null
        wait "$container"
    done
}
