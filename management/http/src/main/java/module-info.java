/**
 * The daemon's HTTP server. It offers the JSON API, the Prometheus metrics, the health endpoint and
 * the dashboard, with TLS and token authentication.
 */
module dev.sluice.http {
  requires transitive dev.sluice.api;
  requires dev.sluice.linux;
  requires jdk.httpserver;
  requires static transitive org.jspecify;

  provides java.net.spi.InetAddressResolverProvider with
      dev.sluice.http.server.NamelessClients;

  exports dev.sluice.http;
}
