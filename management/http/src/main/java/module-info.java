/** The daemon's answers by HTTP. */
module dev.sluice.http {
  requires transitive dev.sluice.api;
  requires dev.sluice.linux;
  requires jdk.httpserver;
  requires static transitive org.jspecify;

  provides java.net.spi.InetAddressResolverProvider with
      dev.sluice.http.server.NamelessClients;

  exports dev.sluice.http;
}
