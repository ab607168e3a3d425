package dev.sluice.config.read.global;

import dev.sluice.config.model.vrrp.VrrpDefs;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code global_defs}: the defaults of VRRP instances, their interfaces and firewall rules. */
public final class GlobalVrrpKeywords {
  static final Block<Values> ROWS = Block.part();
  static final Block<Values> VMACS = Block.part();

  public static final Setting<Integer> VRRP_VERSION =
      ROWS.value("vrrp_version", Types.integer(2, 3))
          .byDefault(2)
          .meaning("VRRP version of IPv4 instances.");

  public static final Setting<Boolean> VRRP_STRICT =
      ROWS.value("vrrp_strict", Types.optionalBool())
          .byDefault(false)
          .meaning("Enforce strict RFC compliance for all instances.");

  private static final Setting<String> DEFAULT_INTERFACE =
      ROWS.value("default_interface", Types.text("INTERFACE"))
          .byDefault("eth0")
          .absentIsError()
          .meaning("Interface of static addresses that name none.");

  /** Its value is {@code allow_if_changes}. */
  public static final Setting<Boolean> DYNAMIC_INTERFACES =
      ROWS.value(
              "dynamic_interfaces", // Whatever stands behind it: without it the daemon may not
              // start.
              Types.orElse(
                  Types.optional(Types.oneOf(Map.of("allow_if_changes", true)), false), false),
              GlobalVrrpKeywords::expectInterfaces)
          .meaning(
              "Interfaces may be missing at startup; at runtime they may always disappear,"
                  + " return and change.");

  public static final Setting<InetAddress> VRRP_MCAST_GROUP4 =
      group("vrrp_mcast_group4", "224.0.0.18");
  public static final Setting<InetAddress> VRRP_MCAST_GROUP6 =
      group("vrrp_mcast_group6", "ff02::12");

  static {
    ROWS.add(GlobalGarpKeywords.ROWS);
  }

  public static final Setting<Integer> GLOBAL_VIP_LEASE =
      ROWS.value("vip_lease", Types.integer(0, 86400))
          .byDefault(VrrpInstance.Held.VIP_LEASE_SECONDS)
          .standard("10 s; 0: for ever")
          .since("sluice")
          .meaning(
              "How long the kernel keeps a virtual address that a killed or hung daemon no"
                  + " longer renews. It applies once another router of the group has been seen.");

  public static final Setting<Boolean> VRRP_LOWER_PRIO_NO_ADVERT =
      ROWS.value("vrrp_lower_prio_no_advert", Types.optionalBool())
          .byDefault(false)
          .meaning("A MASTER does not answer an advert of lower priority.");

  public static final Setting<Boolean> VRRP_HIGHER_PRIO_SEND_ADVERT =
      ROWS.value("vrrp_higher_prio_send_advert", Types.optionalBool())
          .byDefault(true)
          .meaning("A MASTER sends one last advert before it becomes BACKUP (keepalived: off).");

  public static final Setting<Integer> VRRP_DOWN_TIMER_ADVERTS =
      ROWS.value("vrrp_down_timer_adverts", Types.integer(1, 100))
          .byDefault(3)
          .meaning("Missed adverts after which the MASTER is declared down.");

  public static final Setting<Boolean> VRRP_CHECK_UNICAST_SRC =
      ROWS.flag("vrrp_check_unicast_src").meaning("Accept adverts from listed peers only.");

  public static final Setting<Boolean> VRRP_SKIP_CHECK_ADV_ADDR =
      ROWS.value("vrrp_skip_check_adv_addr", Types.optionalBool())
          .byDefault(false)
          .meaning("Do not compare the addresses of adverts from the same sender again.");

  public static final Setting<Boolean> VRRP_OWNER_IGNORE_ADVERTS =
      ROWS.value("vrrp_owner_ignore_adverts", Types.optionalBool())
          .byDefault(false)
          .since("2.3")
          .meaning("An address owner (priority 255) ignores the adverts that it receives.");

  public static final Setting<Boolean> GLOBAL_V3_CHECKSUM_AS_V2 =
      ROWS.flag("v3_checksum_as_v2")
          .since("2.3")
          .meaning("Version 3 checksum without pseudo header.");

  private static final Setting<Duration> VRRP_STARTUP_DELAY =
      ROWS.value("vrrp_startup_delay", Types.secondsFrom("0.001"))
          .byDefault(Duration.ZERO)
          .meaning("Seconds after startup during which no instance changes state.");

  private static final Setting<Duration> VRRP_DELAY_AFTER_BOOT =
      ROWS.value("vrrp_delay_after_boot", Types.seconds())
          .byDefault(Duration.ZERO)
          .since("2.3")
          .meaning(
              "Like vrrp_startup_delay, but counted from the machine's boot; the delay that ends later applies.");

  public static final Setting<Boolean> VRRP_NOTIFY_PRIORITY_CHANGES =
      ROWS.value("vrrp_notify_priority_changes", Types.optionalBool())
          .byDefault(false)
          .meaning("Notify pipes get changes of the effective priority, too.");

  private static final Setting<Boolean> LOG_UNKNOWN_VRIDS =
      ROWS.flag("log_unknown_vrids").meaning("Log each unknown virtual router ID once.");

  static {
    ROWS.value(
            "vrrp_iptables",
            Types.optional(Types.text("IN [OUT]"), "INPUT"),
            (_, in, args) -> in + " " + args.poll())
        .standard("INPUT OUTPUT")
        .noEffect()
        .meaning("Firewall rules by iptables, in these chains; sluice uses nftables.");
    ROWS.value(
            "vrrp_ipsets",
            Types.optional(Types.text("NAME …"), ""),
            (_, first, args) -> first + " " + args.rest())
        .standard("keepalived, keepalived6, …")
        .noEffect()
        .meaning("Names of up to six ip sets; sluice uses nftables.");
  }

  private static final Setting<String> NFTABLES =
      ROWS.value("nftables", Types.optional(Types.text("TABLE"), "keepalived"))
          .standard("keepalived")
          .meaning("Table of the firewall rules.");

  private static final Setting<Integer> NFTABLES_PRIORITY =
      ROWS.value("nftables_priority", Types.integer(Integer.MIN_VALUE, Integer.MAX_VALUE))
          .byDefault(-1)
          .meaning("Priority of the table's chains.");

  static {
    ROWS.flag("nftables_ifindex")
        .noEffect()
        .meaning("Rules name interfaces by number; sluice names them.");
  }

  private static final Setting<Boolean> NFTABLES_COUNTERS =
      ROWS.flag("nftables_counters").meaning("Add packet counters to the firewall rules.");

  private static final Setting<String> VMAC_PREFIX =
      VMACS
          .value("vmac_prefix", Types.text("PREFIX", 10))
          .byDefault("vrrp")
          .meaning("Prefix of macvlan names.");

  private static final Setting<String> VMAC_ADDR_PREFIX =
      VMACS
          .value("vmac_addr_prefix", Types.text("PREFIX", 10))
          .byDefault("vrrp")
          .meaning("Prefix of macvlan names for addresses on other interfaces.");

  private static final Setting<Boolean> DISABLE_LOCAL_IGMP =
      VMACS
          .flag("disable_local_igmp")
          .meaning(
              "Send no IGMP reports for 224.0.0.0/24: net.ipv4.igmp_link_local_mcast_reports is 0"
                  + " while VRRP runs.");

  private GlobalVrrpKeywords() {}

  static VrrpDefs build(Values global) {
    return new VrrpDefs(
        new VrrpDefs.Adverts(
            global.get(VRRP_VERSION),
            global.get(VRRP_MCAST_GROUP4),
            global.get(VRRP_MCAST_GROUP6),
            global.get(GLOBAL_V3_CHECKSUM_AS_V2),
            global.get(VRRP_CHECK_UNICAST_SRC),
            global.get(VRRP_SKIP_CHECK_ADV_ADDR),
            global.get(VRRP_OWNER_IGNORE_ADVERTS),
            global.get(LOG_UNKNOWN_VRIDS)),
        new VrrpDefs.Election(
            global.get(VRRP_STRICT),
            global.get(VRRP_LOWER_PRIO_NO_ADVERT),
            global.get(VRRP_HIGHER_PRIO_SEND_ADVERT),
            global.get(VRRP_DOWN_TIMER_ADVERTS)),
        GlobalGarpKeywords.build(global),
        new VrrpDefs.Interfaces(
            global.get(DEFAULT_INTERFACE),
            global.has(DYNAMIC_INTERFACES),
            global.get(DYNAMIC_INTERFACES, false),
            global.get(VMAC_PREFIX),
            global.get(VMAC_ADDR_PREFIX),
            global.get(DISABLE_LOCAL_IGMP)),
        new VrrpDefs.Firewall(
            global.find(NFTABLES), global.get(NFTABLES_PRIORITY), global.get(NFTABLES_COUNTERS)),
        global.get(VRRP_NOTIFY_PRIORITY_CHANGES),
        global.get(VRRP_STARTUP_DELAY),
        global.get(VRRP_DELAY_AFTER_BOOT));
  }

  private static Boolean expectInterfaces(Values global, Boolean mayChange, Args args) {
    args.context().expectInterfaces();
    return mayChange;
  }

  private static Setting<InetAddress> group(String keyword, String standard) {
    InetAddress usual = InetAddress.ofLiteral(standard);
    return ROWS.value(
            keyword,
            Types.samples(Types.address(), List.of(standard), List.of("10.0.0.1", "x")),
            (_, group, args) -> multicast(group, usual, args))
        .byDefault(usual)
        .meaning("Multicast group of adverts.");
  }

  private static @Nullable InetAddress multicast(InetAddress group, InetAddress usual, Args args) {
    boolean v4 = usual instanceof Inet4Address;
    if (group instanceof Inet4Address == v4 && group.isMulticastAddress()) {
      return group;
    }
    args.invalid(
        args.words().get(1),
        "not-multicast",
        Addresses.text(group) + " is not an " + (v4 ? "IPv4" : "IPv6") + " multicast address",
        Addresses.text(usual) + " is the standard group");
    return null;
  }
}
