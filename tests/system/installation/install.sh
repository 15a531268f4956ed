# shellcheck shell=bash
# Follows docs/modes/setup.md and docs/nginx-cors.md, block by block, as an administrator would.
: "${dir:?}" "${here:?}"
repository=$PWD
declare -a hosts

# The page's ssh and scp reach the test hosts, and no others. They log in as a user who has sudo, and never as root.
ssh() {
    [[ $1 == bff-[123] ]] || { echo "ssh: $1: permission denied" >&2; return 255; }
    on "${1#bff-}" setpriv --reuid=deploy --regid=deploy --init-groups --reset-env sh -c "cd && ${*:2}"
}
scp() {
    # shellcheck disable=SC2029  # the name is meant to expand here
    ssh "${2%:}" "cat >${1##*/}" <"$1"
}

# run_script FILE: fails at its first failing command, also where the caller tests the result.
run_script() {
    export -f ssh scp on
    (cd "$dir/admin" && CURL_CA_BUNDLE=$dir/ca.crt no_proxy='*' bash -e -o pipefail -c "$(declare -p hosts); . $1")
}

# has_lines FILE: it has every line of the input, apart from indentation.
has_lines() {
    local line
    while read -r line; do
        grep -qF -- "$line" "$1" || { echo "${1##*/} lacks: $line"; return 1; }
    done
}

# add_to_nginx BLOCK: its first line says where it belongs.
add_to_nginx() {
    local host file command
    file=$(grep -oPm 1 '[a-z./-]+\.conf' "$1")
    case $(head -n 1 "$1") in
    '# in '*) # The hosts have the page's names, so the lines to edit must be right already.
        tail -n +2 "$1" | has_lines "$dir/admin/$file"
        return
        ;;
    '# /etc/nginx/'*) # The hosts have a site file, which gets only the lines that name glbpd.
        command=(sed -i -e "/server_name/a $(grep glbpd-server "$1")" -e "/ Host /a $(grep glbpd-proxy "$1")"
            -e "/ Host /c $(grep glbpd_host "$1")" "$file")
        ;;
    '# at the end of /etc/nginx/'*) command=(tee -a "$file") ;;
    *) echo "an nginx block of the page does not say where it belongs" && return 1 ;;
    esac
    for host in 1 2 3; do
        on $host "${command[@]}" <"$1" >/dev/null && on $host nginx -qt && on $host systemctl reload nginx || return 1
    done
}

# printed FILE: the last script printed these lines, up to their durations.
printed() {
    sed 's/ in [0-9.]* ms.*//' "$1" | has_lines "$dir/output"
}

# The examples become one module, from which users.mjs takes the client.
add_to_app() {
    mkdir -p "$dir/admin/node_modules" && ln -sfn "$repository/client" "$dir/admin/node_modules/glbp-client" &&
        ln -sfn "$repository/client/node_modules/axios" "$dir/admin/node_modules/axios" &&
        sed 's/^const /export const /' "$1" >>"$dir/admin/app.mjs"
}

# has_active HOST COUNT: that host's pool has so many active gateways.
has_active() {
    [ "$(on "$1" glbpctl pool web | grep -cw active)" = "$2" ]
}

# is_spread COUNT: so many hosts serve the address. It spreads connections, and HTTP/2 would send all requests over one.
is_spread() {
    [ "$(get shop '/api/orders?[1-40]' --http1.1 -H 'Connection: close' | grep -o '"node":"bff-."' | sort -u | wc -l)" = "$1" ]
}

is_in_service() {
    has_active 1 3 && has_active 2 3 && has_active 3 3 && is_spread 3
}

# without_holder COMMAND…: cuts the power of the host that holds the site's address, runs the command, and starts that host again.
without_holder() {
    local holder
    await 60 is_in_service && holder=$(on 1 glbpctl status | grep -oP '10\.0\.0\.101.* held by bff-\K\d') || return 1
    echo "--- bff-$holder loses power"
    power_off "$holder" && "$@" && until_true 10 is_spread 2 || return 1
    ! get "bff-$holder" / -m 0.5 || { echo "bff-$holder still responds"; return 1; }
    power_on "$holder" && await 120 is_up "$holder" && await 60 is_in_service
}

# refuses_wrong_unit FILE: the block that runs glbpd-setup. Only systemd can tell it which unit has the BFF.
refuses_wrong_unit() {
    sed 's/--unit bff/--unit nginx/' "$1" >"$dir/wrong-unit.sh"
    run_script "$dir/wrong-unit.sh" >"$dir/output" 2>&1
    printf '%s\n' 'the BFF runs in bff.service, not in nginx.service' 'nothing was changed' | has_lines "$dir/output" ||
        { cat "$dir/output"; return 1; }
}

# follow_block FILE
follow_block() {
    echo "--- $(head -n 1 "$1")"
    ! grep -q 'glbpctl doctor' "$1" || await 60 is_in_service || return 1
    ! grep -q 'glbpd-setup' "$1" || refuses_wrong_unit "$1" || return 1
    case $1 in
    *.sh) if grep -q '^curl -f https://shop' "$1"; then without_holder run_script "$1"; else run_script "$1" | tee "$dir/output"; fi ;;
    *.text) printed "$1" ;;
    *.nginx) add_to_nginx "$1" ;;
    *.json) cp "$1" "$dir/admin/gateway.json" ;;
    *.ts) add_to_app "$1" ;;
    *) echo "this suite cannot follow a block in ${1##*.}" && false ;;
    esac
}

# follow NAME: follows the blocks that the folder NAME has.
follow() {
    local block
    for block in "$dir/$1"/*; do
        follow_block "$block" || return 1
    done
}

site_files() {
    on 1 find /etc/nginx /srv -type f ! -name glbpd-health.conf -exec sha256sum {} + | sort
}

is_down() {
    on $(($1 % 3 + 1)) glbpctl pool | grep -E "bff-$1 +down"
}

# A new page reads, searches and saves with the examples. A POST to a host that has just died would be rejected, so it waits for the pool.
use_app() {
    until_true 30 is_down "${holder:?}" || return 1
    (cd "$dir/admin" && NODE_EXTRA_CA_CERTS=$dir/ca.crt node --input-type=module -e "
        const { glbp, http } = await import('./app.mjs');
        const { until } = await import('$repository/tests/support/wait.mjs');
        await until('the page has a pool', () => glbp.pool, 30000);
        for (const path of ['/api/orders/search', '/api/orders']) console.log(path, (await http.post(path)).data.node);
        process.exit(0);")
}

# From the build to a working address, the page has only shell commands, and their output.
is_short() {
    local lines
    lines=$(cat "$dir"/blocks/*.sh | wc -l)
    echo "the steps have $lines lines of shell"
    [ "$lines" -le 10 ] && ! find "$dir/blocks" -type f ! -name '*.sh' ! -name '*.text' | grep .
}

# with_old_users COMMAND…: meanwhile, the site's users send POSTs to each host's own address, and must lose none.
with_old_users() {
    local users status log=$dir/old-users.log
    NODE_EXTRA_CA_CERTS=$dir/ca.crt node "$here/users.mjs" '' POST 3 direct >"$log" 2>&1 &
    users=$!
    until_true 30 grep -q '^users are ready' "$log" && "$@"
    status=$?
    kill $users && wait $users && cat "$log" && grep -q '^direct: lost 0 ' "$log" && return $status
}

# serves_site N: at its own address.
serves_site() {
    get shop /api/orders --connect-to "::10.0.0.$1:" >/dev/null
}

normalize_config() {
    jq -S '.transport.peers |= sort'
}

# The section "By hand" shows what the command has left on bff-1. On the others, only the peers differ.
matches_by_hand() {
    local host unit
    node tests/support/code-blocks.mjs --into "$dir/by-hand" setup-health-nginx setup-config || return 1
    for host in 1 2 3; do
        diff <(sed "s/\"10.0.0.$host\"/\"10.0.0.1\"/" "$dir"/by-hand/*.json | normalize_config) <(on $host grep -v '^ *//' /etc/glbpd/gateway.json | normalize_config) &&
            on $host cat /etc/nginx/conf.d/glbpd-health.conf >"$dir/glbpd-health.conf" &&
            tail -n +2 "$dir"/by-hand/*.nginx | has_lines "$dir/glbpd-health.conf" &&
            [ "$(on $host stat -c '%U %a' /etc/glbpd/key)" = 'glbpd 400' ] || return 1
        for unit in glbpd{,-forward,-handover,-drain@bff}; do
            on $host sh -c "systemctl -q is-enabled $unit && systemctl -q is-active $unit" || { echo "bff-$host lacks $unit"; return 1; }
        done
    done
}

follow_first_page() {
    local before host
    # The suite has built the archive before, so the page's first command only has to name it correctly.
    mkdir -p "$dir"/admin/{deploy,build}
    # shellcheck disable=SC2016  # for the script that this writes
    printf '#!/bin/sh\n[ "$*" = archive ] && ln -sfn %s/build/package build/\n' "$repository" |
        install /dev/stdin "$dir/admin/deploy/package"
    before=$(site_files)
    for host in 1 2 3; do
        until_true 60 serves_site $host || return 1
    done
    node tests/support/code-blocks.mjs --into "$dir/blocks" setup-install setup-key setup-hosts setup-hosts-output || return 1
    node tests/support/code-blocks.mjs --into "$dir/rehearsal" setup-check setup-stop-bff setup-stop-bff-output setup-curl-site || return 1
    with_old_users follow blocks && is_short || return 1
    get shop /api/orders >/dev/null || { echo "the address does not work after the last step"; return 1; }
    matches_by_hand && follow rehearsal || return 1
    diff <(echo "$before") <(site_files) || { echo "the first page changed the site's files"; return 1; }
}

config_files() {
    local host
    for host in 1 2 3; do
        on $host find /etc/glbpd /etc/nginx -type f -exec sha256sum {} + | sort
    done
}

# The first page's last step accepts the files as they are now, and ends with doctor on every host.
repeats_without_change() {
    local before
    before=$(config_files)
    run_script "$dir/blocks/03.sh" | tee "$dir/output" && [ "$(grep -c '^nothing is wrong' "$dir/output")" = 3 ] &&
        diff <(echo "$before") <(config_files)
}

follow_second_page() {
    local block
    node tests/support/code-blocks.mjs --into "$dir/listing" setup-client-list-nginx || return 1
    node tests/support/code-blocks.mjs --into "$dir/client-blocks" \
        setup-client-fetch-nginx setup-client-glbpd-conf setup-client-server-conf setup-client-copy-nginx setup-client-shop-nginx \
        setup-client-shutdown-timeout setup-client-fetch-config setup-client-config setup-client-copy-config setup-client-doctor \
        setup-client-cors-check setup-client-cors-output setup-client-create setup-client-axios || return 1
    follow listing && follow client-blocks || return 1
    ! run_script "$dir/listing/01.sh" | grep glbpd-health || { echo "the page lists lines of glbpd-health.conf as the site's"; return 1; }
    ! on 1 curl -s -m 1 http://10.0.0.2:8080/v1/catalog/nodes || { echo "the agent's port is open to other hosts"; return 1; }

    # The second page's last sentences have no code: remove the first page's nginx file, and repeat both rehearsals.
    on_all sh -c 'rm /etc/nginx/conf.d/glbpd-health.conf && nginx -s reload' || return 1
    await 60 is_in_service && repeats_without_change || return 1
    for block in "$dir"/rehearsal/*; do
        if grep -q '^curl -f https://shop' "$block"; then without_holder use_app; else follow_block "$block"; fi || return 1
    done
}
