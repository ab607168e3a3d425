package dev.sluice.report.dump;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.vrrp.VrrpState;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Formats single values, such as times, addresses, routes and rules, exactly as keepalived writes
 * them in its dumps. The formats were taken from the output of keepalived 2.2.7. The dump classes
 * and the exporter-compatible metrics share these methods.
 */
public final class DumpValueFormatter {
  private static final long MICROS = 1_000_000;
  private static final DateTimeFormatter CALENDAR =
      DateTimeFormatter.ofPattern("EEE MMM ppd HH:mm:ss.SSSSSS yyyy", Locale.ROOT);

  private DumpValueFormatter() {}

  static String enabled(boolean on) {
    return on ? "enabled" : "disabled";
  }

  static String yesOrNo(boolean on) {
    return on ? "yes" : "no";
  }

  /** Formats a time as seconds since the epoch, such as {@code 1795462394.304035}. */
  static String epoch(Instant at) {
    return String.format(Locale.ROOT, "%d.%06d", at.getEpochSecond(), at.getNano() / 1000);
  }

  /** Formats a time such as {@code 1795462394.304035 (Mon Nov 23 19:33:14.304035 2026)}. */
  static String timestamp(Instant at, ZoneId zone) {
    return epoch(at) + " (" + CALENDAR.format(at.atZone(zone)) + ")";
  }

  /** Seconds with six decimals. */
  static String seconds(Duration span) {
    long micros = span.toNanos() / 1000;
    return String.format(Locale.ROOT, "%d.%06d", micros / MICROS, micros % MICROS);
  }

  /**
   * Formats a prefix such as {@code 10.255.1.50/24}. The length is left out for /32 and /128 host
   * addresses.
   */
  public static String prefix(InetAddress address, int length) {
    int hostLength = address instanceof Inet4Address ? 32 : 128;
    return Addresses.text(address) + (length == hostLength ? "" : "/" + length);
  }

  /**
   * Formats a virtual address such as {@code 10.255.1.50/24 brd 10.255.1.255 dev eth0 scope global
   * label eth0:vip set}.
   */
  static String address(VirtualAddress a, @Nullable String device, boolean present) {
    StringBuilder text = new StringBuilder(prefix(a.address(), a.prefixLength()));
    InetAddress peer = a.peer().address();
    if (peer != null) {
      text.append(" peer ").append(prefix(peer, a.peer().prefixLength()));
    }
    InetAddress broadcast = a.broadcast();
    if (broadcast != null) {
      text.append(" brd ").append(Addresses.text(broadcast));
    }
    if (device != null) {
      text.append(" dev ").append(device);
    }
    text.append(" scope ").append(scope(a.scope()));
    if (a.label() != null) {
      text.append(" label ").append(a.label());
    }
    if (!(a.address() instanceof Inet4Address)) {
      Duration preferred = a.preferredLifetime();
      boolean deprecated = preferred == null ? a.prefixLength() == 128 : preferred.isZero();
      text.append(deprecated ? " deprecated" : " preferred_lft forever");
    }
    if (a.flags().noPrefixRoute()) {
      text.append(" noprefixroute");
    }
    if (!a.flags().tracked()) {
      text.append(" no_track");
    }
    return present ? text.append(" set").toString() : text.toString();
  }

  private static String scope(int scope) {
    return switch (scope) {
      case 0 -> "global";
      case 200 -> "site";
      case 253 -> "link";
      case 254 -> "host";
      case 255 -> "nowhere";
      default -> Integer.toString(scope);
    };
  }

  /**
   * Returns the device that a virtual address is on. An instance's virtual MAC device is written
   * with its parent, as in {@code vrrp.53@eth0}.
   */
  public static @Nullable String addressDevice(VrrpInstance i, VirtualAddress a) {
    if (a.device() != null) {
      return a.device();
    }
    String vmac = vmacName(i);
    return vmac.isEmpty() ? i.interfaceName() : vmac + "@" + i.interfaceName();
  }

  /**
   * Returns the name of the instance's virtual MAC or ipvlan device, or an empty string if it has
   * none.
   */
  static String vmacName(VrrpInstance i) {
    String vmac = i.ownDevice();
    return vmac == null ? "" : vmac;
  }

  /** Returns the device on which the instance runs VRRP, or an empty string if it has none. */
  public static String device(VrrpInstance i) {
    String device = i.device();
    return device == null ? "" : device;
  }

  /** A state's number in keepalived's JSON. */
  public static int stateNumber(VrrpState state) {
    return switch (state) {
      case INIT -> 0;
      case BACKUP -> 1;
      case MASTER -> 2;
      case FAULT -> 3;
    };
  }

  /** Formats a route such as {@code prepend 10.99.0.0/16 via inet 10.255.1.9 dev eth0 proto 18}. */
  static String route(RouteSpec r) {
    StringBuilder text = new StringBuilder(r.insertion());
    if (!r.type().equals("unicast")) {
      text.append(' ').append(r.type());
    }
    RouteSpec.Identity identity = r.identity();
    Prefix to = identity.destination();
    if (to == null) {
      text.append(identity.ipVersion() == 4 ? " 0.0.0.0/0" : " ::/0");
    } else {
      text.append(' ').append(Addresses.text(to.address())).append('/').append(to.length());
    }
    InetAddress source = r.source();
    if (source != null) {
      text.append(" src ").append(Addresses.text(source));
    }
    if (r.nextHops().size() == 1) {
      text.append(hop(r.nextHops().getFirst()));
    }
    if (identity.table() != 254 && identity.table() != 0) {
      text.append(" table ").append(identity.table());
    }
    text.append(" proto ").append(r.protocol());
    if (identity.metric() != null) {
      text.append(" metric ").append(identity.metric());
    }
    if (r.nextHops().size() > 1) {
      for (RouteSpec.NextHop hop : r.nextHops()) {
        text.append(" nexthop").append(hop(hop)).append(" weight ").append(hop.weight());
      }
    }
    return r.tracked() ? text.toString() : text.append(" no_track").toString();
  }

  private static String hop(RouteSpec.NextHop hop) {
    InetAddress gateway = hop.gateway();
    return (gateway == null
            ? ""
            : " via inet"
                + (gateway instanceof Inet4Address ? " " : "6 ")
                + Addresses.text(gateway))
        + (hop.device() == null ? "" : " dev " + hop.device())
        + (hop.onLink() ? " onlink" : "");
  }

  /**
   * Formats a routing rule such as {@code from 10.255.1.50 priority 200 tos 0x0 protocol 18 lookup
   * 77}.
   */
  static String rule(RuleSpec r) {
    RuleSpec.Selector packets = r.selector();
    StringBuilder text = new StringBuilder(packets.not() ? "not " : "");
    text.append("from ").append(packets.from() == null ? "all" : range(packets.from()));
    if (packets.to() != null) {
      text.append(" to ").append(range(packets.to()));
    }
    text.append(" priority ").append(r.preference());
    text.append(" tos 0x").append(Integer.toHexString(packets.tos() == null ? 0 : packets.tos()));
    if (packets.mark() != null) {
      text.append(" fwmark 0x").append(Long.toHexString(packets.mark().value()));
    }
    if (packets.devices().in() != null) {
      text.append(" iif ").append(packets.devices().in());
    }
    if (packets.devices().out() != null) {
      text.append(" oif ").append(packets.devices().out());
    }
    text.append(" protocol ").append(r.protocol());
    text.append(
        switch (r.action()) {
          case RuleSpec.Action.Table(int number) -> " lookup " + number;
          case RuleSpec.Action.Goto(long preference) -> " goto " + preference;
          case RuleSpec.Action.Plain(String word) -> " type " + word;
        });
    return r.tracked() ? text.toString() : text.append(" no_track").toString();
  }

  private static String range(Prefix p) {
    return prefix(p.address(), p.length());
  }

  /**
   * Formats a script's user and group as {@code uid:gid}. A user that does not exist is written by
   * name.
   */
  static String uidAndGid(@Nullable ScriptUser of, @Nullable ScriptUser otherwise) {
    ScriptUser user = of == null ? otherwise : of;
    if (user == null) {
      int uid = UnixAccounts.effectiveUid();
      return uid + ":" + uid;
    }
    var account = UnixAccounts.user(user.user());
    if (account.isEmpty()) {
      return user.user() + ":" + (user.group() == null ? user.user() : user.group());
    }
    OptionalInt group =
        user.group() == null ? OptionalInt.empty() : UnixAccounts.group(user.group());
    return account.get().uid() + ":" + group.orElse(account.get().gid());
  }
}
