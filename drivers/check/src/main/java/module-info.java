/**
 * Runs the health checks of real servers and tracked programs on an event loop, and reports whether
 * each is up or down. {@code CheckEngine} is the entry point.
 */
module dev.sluice.check {
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.linux;
  requires org.dnsjava;
  requires tools.jackson.core;
  requires static transitive org.jspecify;

  exports dev.sluice.check;
}
