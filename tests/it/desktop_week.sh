# shellcheck shell=bash
# Seven days of one account. Each ends with a logout, at which all programs get SIGTERM together.

export GIT_AUTHOR_NAME=ann GIT_AUTHOR_EMAIL=ann@example.org GIT_COMMITTER_NAME=ann GIT_COMMITTER_EMAIL=ann@example.org

# edit_sources DAY COUNT
edit_sources() {
    for number in $(seq "$2"); do echo "int f$number(void) { return $1; }" >"home/project/src/$number.c"; done
    git -C home/project add src
    git -C home/project commit -qm "day $1"
}

build() {
    rm -rf home/project/build
    mkdir home/project/build
    (cd home/project/build && printf '%s\n' ../src/*.c | xargs -n 130 -P 2 cc -c)
}

# It can resolve no name, so it reaches no other machine.
browse() {
    LD_PRELOAD='' exec chromium --headless --no-sandbox --disable-gpu --user-data-dir=home/profile --remote-debugging-port=0 \
        --host-resolver-rules='MAP * ~NOTFOUND' --no-proxy-server about:blank >browser.log 2>&1
}

mkdir -p home/project/src
git init -q home/project
edit_sources -1 250
git -C home/project tag release
edit_sources 0 250
wizefs create home --from home --at-start

for day in 1 2 3 4 5 6 7; do
    rm -f browser.log
    browse &
    browser=$!
    git -C home/project checkout -q release
    git -C home/project checkout -q -
    edit_sources "$day" 10
    build
    echo "letter of day $day" >home/letter.new
    mv home/letter.new home/letter
    eventually grep 'DevTools listening' browser.log
    advance 200 seconds
    wizefs problems

    node=$(cat root/node.lock)
    kill -TERM "$node" "$browser"
    wait "$browser" || true
    eventually has_ended "$node"
    date +%FT%T.%6N%:z >"evening-$day"
    cp -a home "expected-$day"

    truncate -s +86400 clock
    wizefs node
    wizefs verify home
done

advance 200 seconds
wizefs problems
for day in 1 2 3 4 5 6 7; do
    wizefs restore home --at "$(cat "evening-$day")" --to "got-$day"
    diff -r --no-dereference "expected-$day" "got-$day"
done
