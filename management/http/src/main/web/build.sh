#!/bin/sh
# Builds the dashboard: build.sh OUTPUT-DIRECTORY. Only when a source is newer, and only with Node.js:
# the daemon works without the page, and says what it lacks.
set -eu
out=$1
mkdir -p "$out"
out=$(cd "$out" && pwd)
cd "$(dirname "$0")"
tools=../../../target/web

for tool in node npm; do
  if ! command -v $tool >/dev/null 2>&1; then
    echo "http: the dashboard is left out, because there is no $tool here: ./dev setup installs it" >&2
    exit 0
  fi
done
if [ -e "$out/index.html" ] && [ -z "$(find . -type f -newer "$out/index.html" | head -n 1)" ]; then
  exit 0
fi

mkdir -p "$tools"
if ! cmp -s package-lock.json "$tools/installed"; then
  cp package.json package-lock.json .npmrc "$tools/"
  if ! (cd "$tools" && npm ci --ignore-scripts --silent) >"$tools/npm.log" 2>&1; then
    echo "http: the dashboard is left out, because npm could not install what builds it: see management/http/target/web/npm.log" >&2
    exit 0
  fi
  cp package-lock.json "$tools/installed"
fi
ln -sfn "$tools/node_modules" node_modules

node_modules/.bin/tsc -p . >&2
node_modules/.bin/esbuild main.js --bundle --minify --format=esm --target=es2022 --charset=utf8 --log-level=warning \
  --banner:js="$(cat licences.txt)" --outfile="$out/page.js"
# Line ends are left in templates alone, which need no indentation.
sed -i 's/^ \+//' "$out/page.js"
node_modules/.bin/esbuild page.css --bundle --minify --target=chrome123,firefox120,safari17.5 --log-level=warning --outfile="$out/page.css"
# The newest one: it stands for the others above.
cp index.html "$out/index.html"
