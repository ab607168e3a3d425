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

# rpm removes keepalived and ipvsadm after it has installed our files, so their scripts act on those.
%pre
if [ "$1" = 1 ] && [ -d /run/systemd/system ]; then
  # That of keepalived stops the service, and disables it together with sluice.service.
  mkdir -p /run/sluice-compat
  ! systemctl is-enabled sluice.service 2>/dev/null | grep -qx enabled || touch /run/sluice-compat/enable
  ! systemctl is-enabled keepalived.service 2>/dev/null | grep -qx enabled || touch /run/sluice-compat/enable
  ! systemctl --quiet is-active keepalived.service || touch /run/sluice-compat/start
  # That of ipvsadm stops ipvsadm.service, whose 'ipvsadm -C' would clear sluice's services.
  if systemctl --quiet is-active ipvsadm.service; then
    mkdir -p /run/systemd/system/ipvsadm.service.d
    printf '[Service]\nExecStop=\n' >/run/systemd/system/ipvsadm.service.d/sluice-compat.conf
    systemctl daemon-reload || :
  fi
fi

%posttrans
if [ -e /run/sluice-compat/enable ] || systemctl --quiet is-enabled sluice.service 2>/dev/null; then
  systemctl --quiet enable keepalived.service || :
fi
if [ -d /run/systemd/system ]; then
  rm -f /run/systemd/system/ipvsadm.service.d/sluice-compat.conf
  systemctl daemon-reload || :
  if ! systemctl --quiet is-active sluice.service; then
    [ ! -e /run/sluice-compat/start ] || systemctl start keepalived.service || :
  elif grep -qsF sluice.called=keepalived "/proc/$(systemctl show -p MainPID --value sluice.service)/cmdline"; then
    systemctl start keepalived.service || :
  else
    # A daemon that lacks the name is replaced, as at an upgrade. Its start activates keepalived.service.
    /usr/lib/sluice/bin/replace-daemon || :
  fi
fi
rm -rf /run/sluice-compat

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
