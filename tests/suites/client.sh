# The client's code: its types, its Vitest tests, and a comparison with the last release.
# The job compare runs that comparison, and the job comparison tests its program.
phase=compute
jobs=(quick slow crowd types compare comparison)
! wants quick || builds=("$preset glbpd") # for test/pool/agent.test.ts
packages=(openssl)
! wants slow compare comparison || packages+=(git)
node_modules=(client)
slow=(test/gateways/{gaps,latency,probes}.test.ts test/request/{chunks-slow-link,harmless,slow-link}.test.ts
    test/{choice/outliers,lazy/lazy-package,live/live-duplicates,types}.test.ts
    test/simulation/{lazy,outcomes,simulation,starts,warnings}.test.mjs)

compare_with_last_release() {
    local name="no story is worse than in the last release" last
    last=$(list_releases | tail -n 1)
    if has_release "$last"; then
        check "$name" node client/test/simulation/compare.mjs "$(commit_of "$last")"
    elif is_selected "$name"; then
        echo "# skipped: $last is not in this checkout's history"
    fi
}

run() {
    export GLBPD=$PWD/build/$preset/bin/glbpd NO_COLOR=1
    unset NODE_EXTRA_CA_CERTS # slows down every start of node
    case $1 in
    quick) run_vitest client "${slow[@]/#/--exclude=}" --exclude=test/simulation/{crowd,comparison}.test.mjs ;;
    slow) run_vitest client "${slow[@]}" ;;
    crowd | comparison) run_vitest client "test/simulation/$1.test.mjs" ;;
    types) check "the types of client/" npm --prefix client run types ;;
    compare) compare_with_last_release ;;
    esac
}
