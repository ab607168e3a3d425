# Packs the tree that packaging/rpm/pack.sh adapted from the Debian package; made by tools/dist.
Name: sluice-compat
Epoch: 1
Version: %{version_}
Release: 1
Summary: The names ipvsadm and keepalived for sluice
License: Apache-2.0
BuildArch: noarch
Requires: sluice >= 1:%{version_}
Provides: ipvsadm = 1.31, keepalived = 2.2.7
# Not Obsoletes, by which any update of the system would replace them.
Conflicts: ipvsadm, keepalived
AutoReqProv: no
%define _binary_payload w1.xzdio
%define __os_install_post %{nil}

%description
Scripts that call ipvsadm, ipvsadm-save, ipvsadm-restore, keepalived or genhash,
or restart the service keepalived, go on working, and sluice carries it out.

%install
cp -a %{tree}/. %{buildroot}/

# Removing keepalived disables the unit of that name. By then it is ours, and takes sluice.service along.
%pre
if [ "$1" = 1 ] && systemctl is-enabled sluice.service keepalived.service 2>/dev/null | grep -qx enabled; then
  touch /run/sluice-compat.enable || :
fi

%posttrans
if [ -e /run/sluice-compat.enable ] || systemctl --quiet is-enabled sluice.service 2>/dev/null; then
  systemctl --quiet enable keepalived.service || :
fi
rm -f /run/sluice-compat.enable
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload || :
  if systemctl --quiet is-active sluice.service; then
    systemctl start keepalived.service || :
    # A daemon that lacks the name is replaced, as at an upgrade.
    grep -qsF sluice.called=keepalived "/proc/$(systemctl show -p MainPID --value sluice.service)/cmdline" ||
      /usr/lib/sluice/bin/replace-daemon || :
  fi
fi

%postun
if [ "$1" = 0 ]; then
  # Else sluice would start the real keepalived, if that comes next.
  rm -f /etc/systemd/system/sluice.service.wants/keepalived.service
  rmdir /etc/systemd/system/sluice.service.wants 2>/dev/null || :
  # sluice itself runs on: with the unit's file went the line that stops it.
  if [ -d /run/systemd/system ]; then
    systemctl daemon-reload || :
    systemctl stop keepalived.service 2>/dev/null || :
  fi
fi

%files
%dir /etc/keepalived
# Without another owner, removing keepalived would rename it to keepalived.conf.rpmsave.
%ghost %config(noreplace) %attr(644, root, root) /etc/keepalived/keepalived.conf
%config(noreplace) /etc/sysconfig/keepalived
/usr/bin/genhash
/usr/sbin/*
/usr/lib/sluice-compat
/usr/lib/systemd/system/keepalived.service
/usr/lib/systemd/system/sluice.service.d
/usr/lib/systemd/system/sluice.service.wants
/usr/share/man/man5/*
/usr/share/man/man8/*
/usr/share/doc/sluice-compat
