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
 * An address, route or rule that exists because an instance is MASTER, or because the daemon runs.
 */
public sealed interface KernelObject {

  /** The identity: the kernel holds at most one object of each key. */
  Key key();

  /** Whether it is put back when someone else takes it away; not with {@code no_track}. */
  boolean tracked();

  /** In iproute2's words: "address 10.0.0.1/24 on eth0". */
  String words();

  /**
   * An address.
   *
   * @param device by name; empty: none is configured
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
    public String words() {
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
    /** The kernel's metric of an IPv6 route without one. */
    private static final long METRIC_V6 = 1024;

    @Override
    public Key key() {
      RouteSpec.Identity own = spec.identity();
      Long metric = own.metric();
      boolean several = !spec.insertion().equals("add");
      return new Key.OfRoute(
          new RouteSpec.Identity(
              own.ipVersion(),
              own.table(),
              own.destination(),
              own.from(),
              own.tos(),
              metric != null ? metric : own.ipVersion() == 6 ? METRIC_V6 : 0),
          several ? spec.nextHops() : List.of());
    }

    @Override
    public boolean tracked() {
      return spec.tracked();
    }

    @Override
    public String words() {
      StringBuilder text = new StringBuilder("route ");
      if (!spec.type().equals("unicast")) {
        text.append(spec.type()).append(' ');
      }
      Prefix destination = spec.identity().destination();
      text.append(destination == null ? "default" : text(destination));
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

  /** A rule. */
  record Rule(RuleSpec spec) implements KernelObject {
    @Override
    public Key key() {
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
    public String words() {
      StringBuilder text = new StringBuilder("rule ").append(spec.preference()).append(':');
      RuleSpec.Selector packets = spec.selector();
      Prefix from = packets.from();
      text.append(" from ").append(from == null ? "all" : text(from));
      if (packets.to() != null) {
        text.append(" to ").append(text(packets.to()));
      }
      if (packets.mark() != null) {
        text.append(" fwmark ").append(packets.mark().value());
      }
      if (packets.devices().in() != null) {
        text.append(" iif ").append(packets.devices().in());
      }
      if (packets.devices().out() != null) {
        text.append(" oif ").append(packets.devices().out());
      }
      switch (spec.action()) {
        case RuleSpec.Action.Table(int number) -> text.append(" lookup ").append(number);
        case RuleSpec.Action.Goto(long preference) -> text.append(" goto ").append(preference);
        case RuleSpec.Action.Plain(String word) -> text.append(' ').append(word);
      }
      return text.toString();
    }
  }

  /** The identity of an object. */
  sealed interface Key {
    /** The kernel tells addresses of an interface apart by these. */
    record OfAddress(
        String device, InetAddress address, int prefixLength, @Nullable InetAddress peer)
        implements Key {}

    /**
     * The kernel tells routes apart by these.
     *
     * @param identity with the metric that the kernel gives the route
     * @param hops empty: only one route may be there
     */
    record OfRoute(RouteSpec.Identity identity, List<RouteSpec.NextHop> hops) implements Key {}

    /** A rule is what it says. */
    record OfRule(RuleSpec spec) implements Key {}
  }

  /** RT_TABLE_MAIN. */
  int MAIN_TABLE = 254;

  /** Stands in a route for the table of its device, which is main or that of a VRF. */
  int TABLE_OF_DEVICE = -1;

  private static String text(Prefix range) {
    return Addresses.text(range.address()) + "/" + range.length();
  }
}
