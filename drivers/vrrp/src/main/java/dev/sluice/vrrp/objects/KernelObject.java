package dev.sluice.vrrp.objects;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An address, route or rule that sluice keeps in the kernel, either while an instance is MASTER or,
 * as a static object, while the daemon runs. The records are immutable descriptions; the driver
 * compares them by their {@link Key} and applies them through netlink.
 */
public sealed interface KernelObject {

  /** Returns the object's identity. The kernel holds at most one object with each key. */
  Key key();

  /**
   * Returns whether sluice restores the object when another program removes it. The option {@code
   * no_track} turns that off.
   */
  boolean tracked();

  /** Returns the object in iproute2 notation, such as "address 10.0.0.1/24 on eth0". */
  String description();

  /**
   * An address on a device.
   *
   * @param device the name of the device, or empty if none is configured
   */
  record Address(String device, VirtualAddress config) implements KernelObject {
    @Override
    public Key key() {
      return new Key.OfAddress(
          device, config.address(), config.prefixLength(), config.peer().address());
    }

    @Override
    public boolean tracked() {
      return config.flags().tracked();
    }

    @Override
    public String description() {
      return "address "
          + Addresses.text(config.address())
          + "/"
          + config.prefixLength()
          + " on "
          + device;
    }
  }

  /** A route. */
  record Route(RouteSpec spec) implements KernelObject {
    /** The metric that the kernel gives to an IPv6 route that specifies none. */
    private static final long DEFAULT_IPV6_METRIC = 1024;

    @Override
    public Key key() {
      RouteSpec.Identity identity = spec.identity();
      Long metric = identity.metric();
      boolean allowsDuplicates = !spec.insertion().equals("add");
      return new Key.OfRoute(
          new RouteSpec.Identity(
              identity.ipVersion(),
              identity.table(),
              identity.destination(),
              identity.from(),
              identity.tos(),
              metric != null ? metric : identity.ipVersion() == 6 ? DEFAULT_IPV6_METRIC : 0),
          allowsDuplicates ? spec.nextHops() : List.of());
    }

    @Override
    public boolean tracked() {
      return spec.tracked();
    }

    @Override
    public String description() {
      StringBuilder text = new StringBuilder("route ");
      if (!spec.type().equals("unicast")) {
        text.append(spec.type()).append(' ');
      }
      Prefix destination = spec.identity().destination();
      text.append(destination == null ? "default" : formatPrefix(destination));
      for (RouteSpec.NextHop hop : spec.nextHops()) {
        if (hop.gateway() != null) {
          text.append(" via ").append(Addresses.text(Objects.requireNonNull(hop.gateway())));
        }
        if (hop.device() != null) {
          text.append(" dev ").append(hop.device());
        }
      }
      int table = spec.identity().table();
      if (table != MAIN_TABLE && table != TABLE_OF_DEVICE) {
        text.append(" table ").append(table);
      }
      return text.toString();
    }
  }

  /** A policy routing rule. */
  record Rule(RuleSpec spec) implements KernelObject {
    @Override
    public Key key() {
      // The last two arguments are fixed, because the tracking options are not part of the
      // identity.
      return new Key.OfRule(
          new RuleSpec(
              spec.ipVersion(),
              spec.preference(),
              spec.selector(),
              spec.action(),
              spec.suppression(),
              spec.realms(),
              spec.protocol(),
              true,
              null));
    }

    @Override
    public boolean tracked() {
      return spec.tracked();
    }

    @Override
    public String description() {
      StringBuilder text = new StringBuilder("rule ").append(spec.preference()).append(':');
      RuleSpec.Selector selector = spec.selector();
      Prefix from = selector.from();
      text.append(" from ").append(from == null ? "all" : formatPrefix(from));
      if (selector.to() != null) {
        text.append(" to ").append(formatPrefix(selector.to()));
      }
      if (selector.mark() != null) {
        text.append(" fwmark ").append(selector.mark().value());
      }
      if (selector.devices().in() != null) {
        text.append(" iif ").append(selector.devices().in());
      }
      if (selector.devices().out() != null) {
        text.append(" oif ").append(selector.devices().out());
      }
      switch (spec.action()) {
        case RuleSpec.Action.Table(int table) -> text.append(" lookup ").append(table);
        case RuleSpec.Action.Goto(long preference) -> text.append(" goto ").append(preference);
        case RuleSpec.Action.Plain(String keyword) -> text.append(' ').append(keyword);
      }
      return text.toString();
    }
  }

  /** The attributes by which the kernel distinguishes one object from another. */
  sealed interface Key {
    /** The identity of an address. */
    record OfAddress(
        String device, InetAddress address, int prefixLength, @Nullable InetAddress peer)
        implements Key {}

    /**
     * The identity of a route.
     *
     * @param identity the route's table, destination and other selectors, with the metric that the
     *     kernel gives the route
     * @param hops the next hops if several routes with this identity may coexist, and otherwise
     *     empty
     */
    record OfRoute(RouteSpec.Identity identity, List<RouteSpec.NextHop> hops) implements Key {}

    /** The identity of a rule, which consists of all its kernel attributes. */
    record OfRule(RuleSpec spec) implements Key {}
  }

  /** The main routing table, RT_TABLE_MAIN. */
  int MAIN_TABLE = 254;

  /**
   * A placeholder for the routing table of a route's device, which is the table of the device's VRF
   * or else the main table.
   */
  int TABLE_OF_DEVICE = -1;

  private static String formatPrefix(Prefix range) {
    return Addresses.text(range.address()) + "/" + range.length();
  }
}
