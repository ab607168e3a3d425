/** VRRP on the system's D-Bus, as keepalived's service {@code org.keepalived.Vrrp1}. */
module dev.sluice.dbus {
  requires transitive dev.sluice.config;
  requires dev.sluice.linux;
  requires static transitive org.jspecify;
  requires static org.freedesktop.dbus; // the daemon adds it: a command starts without

  exports dev.sluice.dbus;
}
