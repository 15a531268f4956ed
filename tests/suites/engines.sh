# The client in Chromium, Firefox and WebKit, over HTTPS and HTTP/2.
root=yes
timed=(all)
jobs=(chromium firefox webkit network slow-link csp outcomes page-load-chromium page-load-firefox)
builds=(release client)
! wants slow-link || builds+=('release glbp-link')
packages=(chromium dbus-x11 libnss3-tools fonts-dejavu-core iproute2 nftables openssl)
! wants firefox page-load-firefox || packages+=(firefox-esr)
! wants webkit || packages+=(webkit2gtk-driver xvfb)
servers=(nginx)
node_modules=(tests client)

# The kernel activates such an address after the browser has started, and Chromium takes that for a change of network.
has_no_link_local_address() {
    local addresses
    addresses=$(tests/support/browser/isolate ip -oneline address show) && [[ $addresses == *uplink* && $addresses != *fe80:* ]]
}

run() {
    if [ "$1" = network ]; then
        check "the browsers' network has no link-local address" has_no_link_local_address
    elif [ "$1" = slow-link ]; then
        tests/support/browser/isolate node --test --test-reporter=tap tests/system/browser/slow-link.test.mjs
    elif [ "$1" = csp ]; then
        tests/support/browser/isolate node --test --test-reporter=tap tests/system/browser/csp.test.mjs
    elif [ "$1" = outcomes ]; then
        tests/support/browser/isolate node --test --test-reporter=tap tests/system/browser/outcomes.test.mjs
    elif [[ $1 == page-load-* ]]; then
        tests/support/browser/isolate env ENGINE="${1#page-load-}" node --test --test-reporter=tap tests/system/browser/page-load.test.mjs
    else
        tests/support/browser/isolate env ENGINE="$1" \
            node --test --test-concurrency=1 --test-reporter=tap tests/system/browser/{engines,platform,prefetch,enabled}.test.mjs
    fi
}
