package dev.sluice.http.server;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.stream.Stream;

/**
 * A DNS resolver provider that disables reverse lookups on the threads that serve HTTP. The JDK's
 * server looks up the client's host name for each TLS connection, and never uses the result. If no
 * name server responds, every client would wait for seconds.
 *
 * <p>The JDK loads this class as a service for the entire process. It recognizes the HTTP threads
 * by their names, and passes all other lookups to the built-in resolver.
 */
public final class NamelessClients extends InetAddressResolverProvider {
  /** The prefix of the names of the threads that serve HTTP requests. */
  static final String THREAD_NAME_PREFIX = "sluice-http-";

  @Override
  public InetAddressResolver get(Configuration configuration) {
    InetAddressResolver builtin = configuration.builtinResolver();
    return new InetAddressResolver() {
      @Override
      public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
          throws UnknownHostException {
        return builtin.lookupByName(host, policy);
      }

      @Override
      public String lookupByAddress(byte[] address) throws UnknownHostException {
        if (Thread.currentThread().getName().startsWith(THREAD_NAME_PREFIX)) {
          throw new UnknownHostException("reverse DNS lookups of HTTP clients are disabled");
        }
        return builtin.lookupByAddress(address);
      }
    };
  }

  @Override
  public String name() {
    return "sluice";
  }
}
