package dev.sluice.http.server;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.stream.Stream;

/**
 * Keeps the threads that answer HTTP from asking DNS for the names of their clients. The JDK's
 * server does that for each TLS connection, and uses the name for nothing; where no name server
 * answers, every client would wait for seconds. All other lookups are the JDK's.
 */
public final class NamelessClients extends InetAddressResolverProvider {
  /** How the names of these threads begin. */
  static final String THREADS = "sluice-http-";

  @Override
  public InetAddressResolver get(Configuration configuration) {
    InetAddressResolver standard = configuration.builtinResolver();
    return new InetAddressResolver() {
      @Override
      public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
          throws UnknownHostException {
        return standard.lookupByName(host, policy);
      }

      @Override
      public String lookupByAddress(byte[] address) throws UnknownHostException {
        if (Thread.currentThread().getName().startsWith(THREADS)) {
          throw new UnknownHostException("reverse DNS lookups of HTTP clients are disabled");
        }
        return standard.lookupByAddress(address);
      }
    };
  }

  @Override
  public String name() {
    return "sluice";
  }
}
