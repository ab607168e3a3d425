/**
 * Discovers real servers from DNS records and files, and derives virtual servers from Kubernetes
 * Services.
 */
module dev.sluice.discovery {
  requires transitive dev.sluice.config;
  requires transitive dev.sluice.linux;
  requires de.siegmar.fastcsv;
  requires org.dnsjava;
  requires static transitive org.jspecify;

  exports dev.sluice.discovery;
  exports dev.sluice.discovery.kubernetes;
}
