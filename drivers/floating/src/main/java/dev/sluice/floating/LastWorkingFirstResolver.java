package dev.sluice.floating;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;

/**
 * A DNS resolver for {@link CloudHttpClient} that returns the address that worked last before a
 * host's other addresses. The client tries addresses in order, and each unreachable address costs a
 * timeout. The resolver is thread-safe.
 */
final class LastWorkingFirstResolver extends SystemDefaultDnsResolver {
  private final Map<String, InetAddress> working = new ConcurrentHashMap<>();

  void recordSuccess(String host, InetAddress address) {
    working.put(host, address);
  }

  /**
   * Returns the address that worked last, followed by the others in alternating address families
   * (RFC 8305, section 4).
   */
  @Override
  public InetAddress[] resolve(String host) throws UnknownHostException {
    List<InetAddress> left = new ArrayList<>(List.of(super.resolve(host)));
    InetAddress last = working.get(host);
    List<InetAddress> order = new ArrayList<>();
    while (!left.isEmpty()) {
      InetAddress next =
          left.stream()
              .filter(one ->
                  order.isEmpty() ? one.equals(last) : one.getClass() != order.getLast().getClass())
              .findFirst()
              .orElse(left.getFirst());
      left.remove(next);
      order.add(next);
    }
    return order.toArray(InetAddress[]::new);
  }
}
