# What a package for arm64 takes on another machine; sourced by tools/dist. Debian 13 has the modules of a JDK 25
# for jlink, and qemu runs the result, so that its start caches are made by the JVM that will read them. Sets
# $architecture, $jdk, $modules, $libbpf and $emulator.

command -v qemu-aarch64-static >/dev/null || die "a package for arm64 takes qemu: apt-get install --no-install-recommends qemu-user-static"
. "$root/tools/debian-archive.sh"
architecture=arm64
fetched=$root/.build/arm64

# Unpacks Debian's current packages into $fetched/root, unless they are already there. The file 'whole' names them.
fetch_current() {
  local package packages=(openjdk-25-jdk-headless libbpf1 libelf1t64 libzstd1 zlib1g libc6 libgcc-s1 libstdc++6)
  private_apt "$work/apt" arm64 trixie security && mkdir "$work/arm64" && cd "$work/arm64" || return
  apt-get -qq --print-uris download "${packages[@]}" >uris || return
  cut -d ' ' -f 2 uris | sort >whole
  ! cmp -s whole "$fetched/whole" || return 0
  say "fetching Debian's JDK for arm64 (300 MB)" 2>&3
  apt-get -qq download "${packages[@]}" || return
  for package in *.deb; do dpkg-deb -x "$package" root || return; done
  # Where the loader is looked for.
  ln -s usr/lib root/lib
  rm -rf "$fetched" uris ./*.deb
  mv "$work/arm64" "$fetched"
}

if ! (fetch_current) 3>&2 >"$work/fetch.log" 2>&1; then
  [ -e "$fetched/whole" ] || die "Debian's packages for arm64 cannot be fetched: $(tail -1 "$work/fetch.log")"
  say "warning: the JDK for arm64 may be outdated, because Debian's current one cannot be fetched: $(tail -1 "$work/fetch.log")"
fi
jdk=$fetched/root/usr/lib/jvm/java-25-openjdk-arm64
modules=$jdk/jmods:
libbpf=$fetched/root/usr/lib/aarch64-linux-gnu/libbpf.so.1
# This processor has no pointer authentication, which Debian's programs use and qemu emulates slowly.
emulator=(qemu-aarch64-static -cpu cortex-a57 -L "$fetched/root")
