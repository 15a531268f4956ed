# Rails, Django, Hono and Auth.js behind the nginx files of docs/nginx-cors.md, with Chromium.
root=yes
builds=(release)
packages=(chromium dbus-x11 libnss3-tools iproute2 openssl puma ruby-railties python3-django)
servers=(nginx)
node_modules=(tests tests/system/stacks)

run() {
    tests/support/browser/isolate node --test --test-reporter=tap tests/system/stacks/*.test.mjs
}
