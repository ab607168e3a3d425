package dev.sluice.config.read.service;

import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.linux.SpellingSuggestions;
import java.util.List;
import java.util.stream.Stream;

/**
 * Parses the {@code NAME VALUE} lines of the {@code lvs_settings} block, which tune the data plane.
 * The names are the kernel's {@code net.ipv4.vs.*} sysctls, the connection timeouts, and a few
 * settings that only sluice has.
 */
final class LvsSettingsParser {
  /** A setting that the eBPF data plane implements, with its valid range. */
  private record SupportedSetting(String name, long min, long max) {}

  static final int MONTH_SECONDS = 2_678_400;

  private static final String NATIVE_XDP = "native_xdp";
  private static final String SYNC_REASON = "other directors receive every change immediately";
  private static final String FIXED_SIZE_REASON = "tables have a fixed size: 'connections'";

  private static final List<SupportedSetting> SUPPORTED =
      List.of(
          new SupportedSetting("conn_reuse_mode", 0, 3),
          new SupportedSetting("sloppy_tcp", 0, 1),
          new SupportedSetting("sloppy_sctp", 0, 1),
          new SupportedSetting("cache_bypass", 0, 1),
          new SupportedSetting("nat_icmp_send", 0, 1),
          new SupportedSetting("schedule_icmp", 0, 1),
          new SupportedSetting("expire_nodest_conn", 0, 1),
          new SupportedSetting("expire_quiescent_template", 0, 1),
          new SupportedSetting("drop_entry", 0, 3),
          new SupportedSetting("drop_packet", 0, 3),
          new SupportedSetting("secure_tcp", 0, 3),
          new SupportedSetting("am_droprate", 1, Integer.MAX_VALUE),
          new SupportedSetting("amemthresh", 0, Integer.MAX_VALUE),
          new SupportedSetting("lblc_expiration", 0, MONTH_SECONDS),
          new SupportedSetting("lblcr_expiration", 0, MONTH_SECONDS),
          new SupportedSetting("pmtu_disc", 0, 1),
          new SupportedSetting("timeout_tcp", 0, MONTH_SECONDS),
          new SupportedSetting("timeout_tcpfin", 0, MONTH_SECONDS),
          new SupportedSetting("timeout_udp", 0, MONTH_SECONDS),
          new SupportedSetting("attach_last", 0, 1),
          new SupportedSetting("ipvs_order", 0, 1),
          new SupportedSetting("udp_is_inactive", 0, 1),
          new SupportedSetting("connections", 65_536, 1 << 28));

  /**
   * A setting of the kernel's IPVS that has no effect on the eBPF data plane.
   *
   * @param equivalentValue the value that describes what the eBPF data plane does anyway, and
   *     causes no message; empty if there is no such value
   */
  private record IpvsOnlySetting(String name, String equivalentValue, String reason) {}

  private static final List<IpvsOnlySetting> IPVS_ONLY =
      List.of(
          new IpvsOnlySetting("backup_only", "0", "there is no separate backup daemon"),
          new IpvsOnlySetting("conntrack", "0", "the plane's packets do not pass nf_conntrack"),
          new IpvsOnlySetting("ignore_tunneled", "0", "tunnelled packets are not inspected"),
          new IpvsOnlySetting("run_estimation", "1", "counters are always live"),
          new IpvsOnlySetting(
              "snat_reroute", "1", "replies are routed by their new source address"),
          new IpvsOnlySetting("sync_version", "", SYNC_REASON),
          new IpvsOnlySetting("sync_threshold", "", SYNC_REASON),
          new IpvsOnlySetting("sync_refresh_period", "", SYNC_REASON),
          new IpvsOnlySetting("sync_retries", "", SYNC_REASON),
          new IpvsOnlySetting("sync_persist_mode", "", SYNC_REASON),
          new IpvsOnlySetting(
              "sync_ports", "", "sluice listens on all ports that a kernel may send to"),
          new IpvsOnlySetting("sync_qlen_max", "", SYNC_REASON),
          new IpvsOnlySetting("sync_sock_size", "", SYNC_REASON),
          new IpvsOnlySetting("conn_lfactor", "", FIXED_SIZE_REASON),
          new IpvsOnlySetting("svc_lfactor", "", FIXED_SIZE_REASON),
          new IpvsOnlySetting("conn_max", "", "'connections' says how many entries there are"),
          new IpvsOnlySetting("est_cpulist", "", "no kernel thread estimates rates"),
          new IpvsOnlySetting("est_nice", "", "no kernel thread estimates rates"));

  static final String MEANING =
      "The kernel's net.ipv4.vs.* by their names, and ipvsadm --set's timeouts in seconds: "
          + String.join(", ", SUPPORTED.stream().map(SupportedSetting::name).toList())
          + ". The last four are sluice only: attach_last 1 runs the plane behind other tcx programs,"
          + " so that they can filter its packets; ipvs_order 1 schedules from the newest server to the"
          + " oldest instead of in the declared order; udp_is_inactive 1 does not count UDP as"
          + " load; these two take effect at the next start of the daemon. connections is the size of"
          + " the connection table, which otherwise grows as it is needed; a larger one takes"
          + " effect at once. sloppy_tcp 1 adopts connections that another director opened: with"
          + " sh, mh and maglev they stay with their server. native_xdp INTERFACE… forwards in the"
          + " drivers of these cards instead of at tc, which is faster; most drivers reset the link"
          + " when it is turned on or off. Only for the kernel's IPVS: "
          + String.join(", ", IPVS_ONLY.stream().map(IpvsOnlySetting::name).toList())
          + ".";

  private LvsSettingsParser() {}

  static void parseLine(ConfigurationBuilder config, LineArguments args) {
    ConfigToken name = args.poll();
    if (name == null) {
      return;
    }
    ConfigToken value = args.require("a value of " + name.text());
    if (value == null) {
      return;
    }
    if (name.text().equals(NATIVE_XDP)) {
      config.ebpfOnlySettings.add(name);
      addNativeXdpDevice(config, args, value);
      args.takeRemaining().forEach(device -> addNativeXdpDevice(config, args, device));
      return;
    }
    for (SupportedSetting k : SUPPORTED) {
      if (k.name().equals(name.text())) {
        Long number = ValueTypes.integer(args, value, k.min(), k.max());
        if (number != null) {
          config.lvsSettings.add(new LvsSetting(k.name(), number.intValue()));
          // Record what IPVS cannot do. It always behaves as if ipvs_order and udp_is_inactive were
          // 1.
          if (List.of("connections", "attach_last").contains(k.name())
              || (number == 0 && List.of("ipvs_order", "udp_is_inactive").contains(k.name()))) {
            config.ebpfOnlySettings.add(name);
          }
        }
        return;
      }
    }
    for (IpvsOnlySetting i : IPVS_ONLY) {
      if (i.name().equals(name.text())) {
        parseIpvsOnly(config, args, name, i, value.text());
        return;
      }
    }
    args.invalid(
        name,
        "unknown-setting",
        "'" + name.text() + "' is not a setting of the forwarding plane",
        SpellingSuggestions.forConfigKeyword(
                name.text(),
                Stream.concat(SUPPORTED.stream().map(SupportedSetting::name), Stream.of(NATIVE_XDP))
                    .toList())
            .map(near -> "did you mean '" + near + "'?")
            .orElse("see docs/reference/configuration.md, lvs_settings"));
  }

  /**
   * Records an interface for native XDP. A missing interface causes only a warning, because it
   * affects nothing but speed.
   */
  private static void addNativeXdpDevice(
      ConfigurationBuilder config, LineArguments args, ConfigToken device) {
    config.nativeXdp.add(device.text());
    if (!args.context().interfaceExists(device.text())) {
      args.diagnostics()
          .lint(
              device.at(),
              "no-such-interface",
              "native_xdp names '" + device.text() + "', but there is no such interface",
              "it gets native XDP if it appears",
              "name cards as 'ip -brief link' does, for example 'native_xdp eth0 eth1'");
    }
  }

  private static boolean isNumber(String word) {
    return word.matches("-?[0-9]{1,9}");
  }

  private static void parseIpvsOnly(
      ConfigurationBuilder config,
      LineArguments args,
      ConfigToken name,
      IpvsOnlySetting known,
      String value) {
    List<ConfigToken> more = args.takeRemaining();
    if (isNumber(value) && more.isEmpty()) {
      config.lvsSettings.add(new LvsSetting(known.name(), Integer.parseInt(value)));
    } else if (known.name().equals("sync_threshold")
        && isNumber(value)
        && more.size() == 1
        && isNumber(more.getFirst().text())) {
      config.lvsSettings.add(new LvsSetting(known.name(), Integer.parseInt(value)));
      config.lvsSettings.add(
          new LvsSetting("sync_period", Integer.parseInt(more.getFirst().text())));
    } else {
      config.nonNumericSettings.add(name);
    }
    if (!value.equals(known.equivalentValue())) {
      args.diagnostics()
          .info(
              name.at(),
              "no-effect",
              "'" + name.text() + "' has no effect on the eBPF plane: " + known.reason(),
              "",
              "");
    }
  }
}
