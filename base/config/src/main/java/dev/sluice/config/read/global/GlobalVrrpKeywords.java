package dev.sluice.config.read.global;

import dev.sluice.config.model.vrrp.VrrpDefs;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.linux.Addresses;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of {@code global_defs} for VRRP, and builds {@link VrrpDefs} from them.
 * They set the defaults of instances, the handling of interfaces and the firewall rules.
 */
public final class GlobalVrrpKeywords {
  static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();
  static final KeywordTable<ParsedValues> VMAC_KEYWORDS = KeywordTable.part();

  public static final Setting<Integer> VRRP_VERSION =
      KEYWORDS
          .value("vrrp_version", ValueTypes.integer(2, 3))
          .byDefault(2)
          .meaning("VRRP version of IPv4 instances.");

  public static final Setting<Boolean> VRRP_STRICT =
      KEYWORDS
          .value("vrrp_strict", ValueTypes.optionalBool())
          .byDefault(false)
          .meaning("Enforce strict RFC compliance for all instances.");

  private static final Setting<String> DEFAULT_INTERFACE =
      KEYWORDS
          .value("default_interface", ValueTypes.text("INTERFACE"))
          .byDefault("eth0")
          .absentIsError()
          .meaning("Interface of static addresses that name none.");

  /**
   * The presence of this keyword allows missing interfaces. Its value is true if it has the
   * argument {@code allow_if_changes}.
   */
  public static final Setting<Boolean> DYNAMIC_INTERFACES =
      KEYWORDS
          .value(
              // The keyword applies even if its argument is invalid, because the daemon may not
              // start without it.
              "dynamic_interfaces",
              ValueTypes.orElse(
                  ValueTypes.optional(ValueTypes.oneOf(Map.of("allow_if_changes", true)), false),
                  false),
              GlobalVrrpKeywords::allowMissingInterfaces)
          .meaning(
              "Interfaces may be missing at startup; at runtime they may always disappear,"
                  + " return and change.");

  public static final Setting<InetAddress> VRRP_MCAST_GROUP4 =
      declareMulticastGroup("vrrp_mcast_group4", "224.0.0.18");
  public static final Setting<InetAddress> VRRP_MCAST_GROUP6 =
      declareMulticastGroup("vrrp_mcast_group6", "ff02::12");

  static {
    KEYWORDS.add(GlobalGarpKeywords.KEYWORDS);
  }

  public static final Setting<Integer> GLOBAL_VIP_LEASE =
      KEYWORDS
          .value("vip_lease", ValueTypes.integer(0, 86400))
          .byDefault(VrrpInstance.Held.VIP_LEASE_SECONDS)
          .since("sluice")
          .meaning(
              "Seconds for which the kernel keeps a VIP that a killed or hung daemon no longer renews; 0: forever. It applies once another router of the group has been seen, by its adverts or by connection sync.");

  public static final Setting<Boolean> VRRP_LOWER_PRIO_NO_ADVERT =
      KEYWORDS
          .value("vrrp_lower_prio_no_advert", ValueTypes.optionalBool())
          .byDefault(false)
          .meaning("A MASTER does not answer an advert of lower priority.");

  public static final Setting<Boolean> VRRP_HIGHER_PRIO_SEND_ADVERT =
      KEYWORDS
          .value("vrrp_higher_prio_send_advert", ValueTypes.optionalBool())
          .byDefault(true)
          .meaning("A MASTER sends one last advert before it becomes BACKUP (keepalived: off).");

  public static final Setting<Integer> VRRP_DOWN_TIMER_ADVERTS =
      KEYWORDS
          .value("vrrp_down_timer_adverts", ValueTypes.integer(1, 100))
          .byDefault(3)
          .meaning("Missed adverts after which the MASTER is declared down.");

  public static final Setting<Boolean> VRRP_CHECK_UNICAST_SRC =
      KEYWORDS.flag("vrrp_check_unicast_src").meaning("Accept adverts from listed peers only.");

  public static final Setting<Boolean> VRRP_SKIP_CHECK_ADV_ADDR =
      KEYWORDS
          .value("vrrp_skip_check_adv_addr", ValueTypes.optionalBool())
          .byDefault(false)
          .meaning("Do not compare the addresses of adverts from the same sender again.");

  public static final Setting<Boolean> VRRP_OWNER_IGNORE_ADVERTS =
      KEYWORDS
          .value("vrrp_owner_ignore_adverts", ValueTypes.optionalBool())
          .byDefault(false)
          .since("2.3")
          .meaning("An address owner (priority 255) ignores the adverts that it receives.");

  public static final Setting<Boolean> GLOBAL_V3_CHECKSUM_AS_V2 =
      KEYWORDS
          .flag("v3_checksum_as_v2")
          .since("2.3")
          .meaning("Version 3 checksum without pseudo header.");

  private static final Setting<Duration> VRRP_STARTUP_DELAY =
      KEYWORDS
          .value("vrrp_startup_delay", ValueTypes.secondsFrom("0.001"))
          .byDefault(Duration.ZERO)
          .meaning("Seconds after startup during which no instance changes state.");

  private static final Setting<Duration> VRRP_DELAY_AFTER_BOOT =
      KEYWORDS
          .value("vrrp_delay_after_boot", ValueTypes.seconds())
          .byDefault(Duration.ZERO)
          .since("2.3")
          .meaning(
              "Like vrrp_startup_delay, but counted from the machine's boot; the delay that ends later applies.");

  public static final Setting<Boolean> VRRP_NOTIFY_PRIORITY_CHANGES =
      KEYWORDS
          .value("vrrp_notify_priority_changes", ValueTypes.optionalBool())
          .byDefault(false)
          .meaning("Notify pipes get changes of the effective priority, too.");

  private static final Setting<Boolean> LOG_UNKNOWN_VRIDS =
      KEYWORDS.flag("log_unknown_vrids").meaning("Log each unknown virtual router ID once.");

  static {
    KEYWORDS
        .value(
            "vrrp_iptables",
            ValueTypes.optional(ValueTypes.text("IN [OUT]"), "INPUT"),
            (_, in, args) -> in + " " + args.poll())
        .defaultText("INPUT OUTPUT")
        .noEffect()
        .meaning("Firewall rules by iptables, in these chains; sluice uses nftables.");
    KEYWORDS
        .value(
            "vrrp_ipsets",
            ValueTypes.optional(ValueTypes.text("NAME …"), ""),
            (_, first, args) -> first + " " + args.takeRemaining())
        .defaultText("keepalived, keepalived6, …")
        .noEffect()
        .meaning("Names of up to six ip sets; sluice uses nftables.");
  }

  private static final Setting<String> NFTABLES =
      KEYWORDS
          .value("nftables", ValueTypes.optional(ValueTypes.text("TABLE"), "keepalived"))
          .defaultText("keepalived")
          .meaning("The nftables table for the rules that VRRP needs, such as those of no_accept.");

  private static final Setting<Integer> NFTABLES_PRIORITY =
      KEYWORDS
          .value("nftables_priority", ValueTypes.integer(Integer.MIN_VALUE, Integer.MAX_VALUE))
          .byDefault(-1)
          .meaning("Netfilter priority of the chains in sluice's nftables table.");

  static {
    KEYWORDS
        .flag("nftables_ifindex")
        .noEffect()
        .meaning("Rules name interfaces by number; sluice names them.");
  }

  private static final Setting<Boolean> NFTABLES_COUNTERS =
      KEYWORDS.flag("nftables_counters").meaning("Add packet counters to the firewall rules.");

  private static final Setting<String> VMAC_PREFIX =
      VMAC_KEYWORDS
          .value("vmac_prefix", ValueTypes.text("PREFIX", 10))
          .byDefault("vrrp")
          .meaning("Prefix of macvlan names. Existing devices keep their names until a restart.");

  private static final Setting<String> VMAC_ADDR_PREFIX =
      VMAC_KEYWORDS
          .value("vmac_addr_prefix", ValueTypes.text("PREFIX", 10))
          .byDefault("vrrp")
          .meaning("Prefix of macvlan names for addresses on other interfaces.");

  private static final Setting<Boolean> DISABLE_LOCAL_IGMP =
      VMAC_KEYWORDS
          .flag("disable_local_igmp")
          .meaning(
              "Send no IGMP reports for 224.0.0.0/24: net.ipv4.igmp_link_local_mcast_reports is 0"
                  + " while VRRP runs.");

  private GlobalVrrpKeywords() {}

  static VrrpDefs build(ParsedValues global) {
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

  private static Boolean allowMissingInterfaces(
      ParsedValues global, Boolean mayChange, LineArguments args) {
    args.context().allowMissingInterfaces();
    return mayChange;
  }

  private static Setting<InetAddress> declareMulticastGroup(String keyword, String defaultLiteral) {
    InetAddress defaultGroup = InetAddress.ofLiteral(defaultLiteral);
    return KEYWORDS
        .value(
            keyword,
            ValueTypes.withExamples(
                ValueTypes.address(), List.of(defaultLiteral), List.of("10.0.0.1", "x")),
            (_, group, args) -> validateMulticastGroup(group, defaultGroup, args))
        .byDefault(defaultGroup)
        .meaning("Multicast group of adverts.");
  }

  private static @Nullable InetAddress validateMulticastGroup(
      InetAddress group, InetAddress defaultGroup, LineArguments args) {
    boolean v4 = defaultGroup instanceof Inet4Address;
    if (group instanceof Inet4Address == v4 && group.isMulticastAddress()) {
      return group;
    }
    args.invalid(
        args.tokens().get(1),
        "not-multicast",
        Addresses.text(group) + " is not an " + (v4 ? "IPv4" : "IPv6") + " multicast address",
        Addresses.text(defaultGroup) + " is the standard group");
    return null;
  }
}
