# The buttons and statements of the page of deploy/demo, in Chromium.
# shellcheck source=tests/suites/tutorial.sh
. tests/suites/tutorial.sh
jobs=(tests/system/demo/{demo,rules}.test.mjs)

run() {
    unshare --net sh -ec ". tests/support/browser/uplink.sh; exec node --test --test-reporter=tap $1"
}
