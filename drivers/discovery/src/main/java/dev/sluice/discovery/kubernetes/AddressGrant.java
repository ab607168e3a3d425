package dev.sluice.discovery.kubernetes;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A record of what a Kubernetes Service requested when it last got or kept its addresses. It is
 * stored in a condition of the Service's status. By comparing it with the current request, every
 * director can detect that the Service has been edited, even a director that was down at the time.
 * {@link ServiceAddressAllocator} needs this to decide who keeps a contested address.
 *
 * @param pool the requested pool that the addresses came from, or empty if there is none
 * @param sharing a digest of the sharing key, the requested addresses and the ports, which decide
 *     with whom the Service can share an address; empty if it cannot share
 */
public record AddressGrant(String pool, String sharing) {
  /** The value for a Service whose status records no grant. */
  public static final AddressGrant NONE = new AddressGrant("", "");

  private static final Pattern TEXT = Pattern.compile("pool=(\\S*) sharing=(\\S*)");

  /** Parses the format of {@link #text}. Returns {@link #NONE} for any other text. */
  public static AddressGrant parse(String text) {
    Matcher parts = TEXT.matcher(text);
    return parts.find() ? new AddressGrant(parts.group(1), parts.group(2)) : NONE;
  }

  /** Formats the grant as it appears in the status. */
  public String text() {
    return "pool=" + pool + " sharing=" + sharing;
  }

  static String sharingOf(LoadBalancerService service, KubernetesServiceOptions options) {
    List<InetAddress> requested = Objects.requireNonNullElse(options.addresses(), List.of());
    if (options.sharingKey().isEmpty() && requested.isEmpty()) {
      return "";
    }
    String all =
        options.sharingKey()
            + requested.stream().map(Addresses::text).sorted().toList()
            + service.ports().stream()
                .map(p -> p.port() + "/" + p.protocol().name())
                .sorted()
                .toList();
    return UUID.nameUUIDFromBytes(all.getBytes(StandardCharsets.UTF_8)).toString();
  }
}
