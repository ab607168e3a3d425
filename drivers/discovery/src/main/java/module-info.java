/** Real servers from DNS and from files, and services from Kubernetes. */
module dev.sluice.discovery {
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.linux;
  requires org.dnsjava;
  requires static transitive org.jspecify;

  exports dev.sluice.discovery;
  exports dev.sluice.discovery.kubernetes;
}
