#!/bin/sh
# Builds the dashboard, only when a source is newer, and only with Node.js 26:
# the daemon works without the page, and says what it lacks.
set -eu
cd "$(dirname "$0")"
out=../../../target/classes/dev/sluice/http/page
mkdir -p "$out"
# tools/build.sh starts this before Maven does, and explains the kinds.
kind=${SLUICE_BUILD:-tested}
exec 9<"$out"
flock 9
tools=../../../target/web

for tool in node npm; do
  if ! command -v $tool >/dev/null 2>&1; then
    echo "http: the dashboard is left out, because there is no $tool here: ./dev setup installs it" >&2
    exit 0
  fi
done
node_version=$(node --version)
case $node_version in
  v2[6-9].* | v[3-9][0-9].*) ;;
  *)
    echo "http: the dashboard is left out, because it needs Node.js 26, and this is $node_version: ./dev setup fetches it into .build/node" >&2
    exit 0
    ;;
esac
is_fresh() { [ -e "$1" ] && [ -z "$(find . -newer "$1" | head -n 1)" ]; }

# The type checker and the browser's driver are for the tests.
omit=
[ "$kind" != local ] || omit=--omit=dev
mkdir -p "$tools"
if ! cmp -s package-lock.json "$tools/installed" || { [ -z "$omit" ] && [ ! -e "$tools/node_modules/.bin/tsc" ]; }; then
  rm -f "$tools/installed"
  cp package.json package-lock.json .npmrc "$tools/"
  if ! (cd "$tools" && npm ci --ignore-scripts --loglevel=error $omit) >"$tools/npm.log" 2>&1; then
    echo "http: the dashboard is left out, because npm could not install what builds it: see management/http/target/web/npm.log" >&2
    [ "$kind" != tested ] || exit 1
    exit 0
  fi
  cp package-lock.json "$tools/installed"
fi
[ -L node_modules ] || ln -sfn "$tools/node_modules" node_modules

if [ "$kind" = tested ] && ! is_fresh "$tools/checked"; then
  node_modules/.bin/tsc -p . >&2
  touch "$tools/checked"
fi
! is_fresh "$out/index.html" || exit 0
node_modules/.bin/esbuild main.js --bundle --minify --format=esm --target=es2022 --charset=utf8 --log-level=warning \
  --banner:js="$(cat licences.txt)" --outfile="$out/page.js"
# Line ends are left in templates alone, which need no indentation.
sed -i 's/^ \+//' "$out/page.js"
node_modules/.bin/esbuild page.css --bundle --minify --target=chrome123,firefox120,safari17.5 --log-level=warning --outfile="$out/page.css"
# The newest one: it stands for the others above.
cp index.html "$out/index.html"
