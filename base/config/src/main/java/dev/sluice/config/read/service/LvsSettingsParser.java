package dev.sluice.config.read.service;

import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.linux.SpellingSuggestions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Parses the {@code NAME VALUE} lines of the {@code lvs_settings} block, which tune the data plane.
 * The names are the kernel's {@code net.ipv4.vs.*} sysctls, the connection timeouts, and a few
 * settings that only sluice has.
 */
public final class LvsSettingsParser {
  /**
   * A setting as the keyword reference lists it.
   *
   * @param defaultValue what the eBPF data plane uses without the line, or null if that is not a
   *     number
   * @param ipvsOnly whether the setting has no effect on the eBPF data plane
   */
  public record Declaration(
      String name, String syntax, @Nullable Integer defaultValue, boolean ipvsOnly) {}

  /** A setting that the eBPF data plane implements, with its valid range. */
  private record SupportedSetting(
      String name, long min, long max, @Nullable Integer defaultValue) {}

  static final int MONTH_SECONDS = 2_678_400;

  private static final String NATIVE_XDP = "native_xdp";
  private static final String SYNC_REASON = "other directors receive every change immediately";
  private static final String FIXED_SIZE_REASON = "tables have a fixed size: 'connections'";

  private static final List<SupportedSetting> SUPPORTED =
      List.of(
          new SupportedSetting("conn_reuse_mode", 0, 3, 1),
          new SupportedSetting("sloppy_tcp", 0, 1, 0),
          new SupportedSetting("sloppy_sctp", 0, 1, 0),
          new SupportedSetting("cache_bypass", 0, 1, 0),
          new SupportedSetting("nat_icmp_send", 0, 1, 0),
          new SupportedSetting("schedule_icmp", 0, 1, 0),
          new SupportedSetting("expire_nodest_conn", 0, 1, 1),
          new SupportedSetting("expire_quiescent_template", 0, 1, 0),
          new SupportedSetting("drop_entry", 0, 3, 0),
          new SupportedSetting("drop_packet", 0, 3, 0),
          new SupportedSetting("secure_tcp", 0, 3, 0),
          new SupportedSetting("am_droprate", 1, Integer.MAX_VALUE, 10),
          new SupportedSetting("amemthresh", 0, Integer.MAX_VALUE, 1024),
          new SupportedSetting("lblc_expiration", 0, MONTH_SECONDS, 86_400),
          new SupportedSetting("lblcr_expiration", 0, MONTH_SECONDS, 86_400),
          new SupportedSetting("pmtu_disc", 0, 1, 1),
          new SupportedSetting("timeout_tcp", 0, MONTH_SECONDS, 900),
          new SupportedSetting("timeout_tcpfin", 0, MONTH_SECONDS, 120),
          new SupportedSetting("timeout_udp", 0, MONTH_SECONDS, 300),
          new SupportedSetting("attach_last", 0, 1, 0),
          new SupportedSetting("ipvs_order", 0, 1, 0),
          new SupportedSetting("udp_is_inactive", 0, 1, 0),
          new SupportedSetting("connections", 65_536, 1 << 28, null));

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

  private LvsSettingsParser() {}

  /** Returns every setting that the block accepts. */
  public static List<Declaration> declarations() {
    List<Declaration> all = new ArrayList<>();
    for (SupportedSetting s : SUPPORTED) {
      all.add(
          new Declaration(
              s.name(), s.min() + ".." + s.max(), s.defaultValue(), /* ipvsOnly= */ false));
    }
    all.add(new Declaration(NATIVE_XDP, "INTERFACE…", null, /* ipvsOnly= */ false));
    for (IpvsOnlySetting s : IPVS_ONLY) {
      String syntax = s.name().equals("sync_threshold") ? "NUMBER [NUMBER]" : "NUMBER";
      all.add(new Declaration(s.name(), syntax, null, /* ipvsOnly= */ true));
    }
    return all;
  }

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
