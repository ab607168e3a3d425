/**
 * Publishes the VRRP instances on the system D-Bus, as keepalived's service {@code
 * org.keepalived.Vrrp1}.
 */
module dev.sluice.dbus {
  requires transitive dev.sluice.config;
  requires dev.sluice.linux;
  requires static transitive org.jspecify;
  requires static org.freedesktop.dbus; // only the daemon loads it; commands start without it

  exports dev.sluice.dbus;
}
