# Makes the rpms of the trees that the Debian packages were made of; sourced by tools/dist.

# pack_rpm NAME ARCHITECTURE: the tree $work/NAME as a package. All but this machine's sluice get a folder
# of their own, so that 'dnf install ./sluice-*.rpm' names one package.
pack_rpm() {
  local folder=$out/$2
  [ "$2" != "$(uname -m)" ] || folder=$out
  mkdir -p "$folder"
  settle "$work/$1"
  rm -f "$folder/$1"-*.rpm
  # Neither the time nor the machine of the build is in it.
  rpmbuild -bb --quiet --target "$2" --define "_topdir $work/rpm" --define "_rpmdir $folder" \
    --define "tree $work/$1" --define "glibc $glibc" --define "java_version $java_version" \
    --define "version_ ${version//-/_}" --define "_buildhost localhost" \
    --define "_rpmfilename $1-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm" \
    --define "use_source_date_epoch_as_buildtime 1" --define "clamp_mtime_to_source_date_epoch 1" \
    "$root/packaging/rpm/$1.spec" >"$work/rpm.log" 2>&1 || die "no rpm of $1: $(tail -5 "$work/rpm.log")"
  printf '%s\n' "$folder/$1"-*.rpm
}

if command -v rpmbuild >/dev/null; then
  tree=$work/sluice
  mkdir -p "$tree/usr/share/zsh/site-functions"
  mv "$tree/usr/share/zsh/vendor-completions/_sluice" "$tree/usr/share/zsh/site-functions/"
  rmdir "$tree/usr/share/zsh/vendor-completions"
  cp "$tree/usr/share/sluice/sluice.conf" "$tree/etc/sluice/"
  pack_rpm sluice "$machine"

  tree=$work/sluice-compat
  rm -r "$tree/DEBIAN" "$tree/etc/init.d" "$tree/usr/lib/sluice-compat/default"
  install -D -m 644 "$root/packaging/compat/sysconfig" "$tree/etc/sysconfig/keepalived"
  touch "$tree/etc/keepalived/keepalived.conf"
  units=$tree/usr/lib/systemd/system
  sed -i 's|/etc/default/keepalived|/etc/sysconfig/keepalived|g; s|DAEMON_ARGS|KEEPALIVED_OPTIONS|g' \
    "$units/keepalived.service" "$units/sluice.service.d/10-keepalived.conf" "$tree/usr/lib/sluice-compat/service"
  # SELinux labels a regular file of this name, but no link, for the domain keepalived_t, whose rules allow
  # neither a JVM nor BPF. The links for ipvsadm escape iptables_t in the same way.
  mv "$tree/usr/sbin/keepalived" "$tree/usr/lib/sluice-compat/"
  ln -s ../lib/sluice-compat/keepalived "$tree/usr/sbin/"
  # What systemd starts from /usr/bin is an ordinary service to SELinux; /usr/lib is labeled for libraries.
  sed -Ei 's|^(Exec[A-Za-z]*=-?)(/usr/lib/)|\1/usr/bin/env \2|' \
    "$units/keepalived.service" "$units/sluice.service.d/10-keepalived.conf"
  pack_rpm sluice-compat noarch
else
  say "no rpm: rpmbuild is not here (Debian: apt install rpm)"
fi
