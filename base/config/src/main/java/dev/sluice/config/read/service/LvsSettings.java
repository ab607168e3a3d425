package dev.sluice.config.read.service;

import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.Word;
import dev.sluice.linux.Suggestion;
import java.util.List;
import java.util.stream.Stream;

/** The lines of {@code lvs_settings}. */
final class LvsSettings {
  /** The greatest value of each, in the order of the names. */
  private record Known(String name, long least, long most) {}

  static final int MONTH = 2_678_400;

  private static final String NATIVE_XDP = "native_xdp";
  private static final String SYNC = "other directors receive every change immediately";
  private static final String FIXED = "tables have a fixed size: 'connections'";

  private static final List<Known> KNOWN =
      List.of(
          new Known("conn_reuse_mode", 0, 3),
          new Known("sloppy_tcp", 0, 1),
          new Known("sloppy_sctp", 0, 1),
          new Known("cache_bypass", 0, 1),
          new Known("nat_icmp_send", 0, 1),
          new Known("schedule_icmp", 0, 1),
          new Known("expire_nodest_conn", 0, 1),
          new Known("expire_quiescent_template", 0, 1),
          new Known("drop_entry", 0, 3),
          new Known("drop_packet", 0, 3),
          new Known("secure_tcp", 0, 3),
          new Known("am_droprate", 1, Integer.MAX_VALUE),
          new Known("amemthresh", 0, Integer.MAX_VALUE),
          new Known("lblc_expiration", 0, MONTH),
          new Known("lblcr_expiration", 0, MONTH),
          new Known("pmtu_disc", 0, 1),
          new Known("timeout_tcp", 0, MONTH),
          new Known("timeout_tcpfin", 0, MONTH),
          new Known("timeout_udp", 0, MONTH),
          new Known("attach_last", 0, 1),
          new Known("ipvs_order", 0, 1),
          new Known("udp_is_inactive", 0, 1),
          new Known("connections", 65_536, 1 << 28));

  /**
   * Settings of the kernel's that say nothing to the XDP plane.
   *
   * @param standing what the plane does, by the setting's value; empty: any value
   */
  private record Inert(String name, String standing, String reason) {}

  private static final List<Inert> INERT =
      List.of(
          new Inert("backup_only", "0", "there is no separate backup daemon"),
          new Inert("conntrack", "0", "the plane's packets do not pass nf_conntrack"),
          new Inert("ignore_tunneled", "0", "tunnelled packets are not inspected"),
          new Inert("run_estimation", "1", "counters are always live"),
          new Inert("snat_reroute", "1", "replies are routed by their new source address"),
          new Inert("sync_version", "", SYNC),
          new Inert("sync_threshold", "", SYNC),
          new Inert("sync_refresh_period", "", SYNC),
          new Inert("sync_retries", "", SYNC),
          new Inert("sync_persist_mode", "", SYNC),
          new Inert("sync_ports", "", "sluice listens on all ports that a kernel may send to"),
          new Inert("sync_qlen_max", "", SYNC),
          new Inert("sync_sock_size", "", SYNC),
          new Inert("conn_lfactor", "", FIXED),
          new Inert("svc_lfactor", "", FIXED),
          new Inert("conn_max", "", "'connections' says how many entries there are"),
          new Inert("est_cpulist", "", "no kernel thread estimates rates"),
          new Inert("est_nice", "", "no kernel thread estimates rates"));

  static final String MEANING =
      "The kernel's net.ipv4.vs.* by their names, and ipvsadm --set's timeouts in seconds: "
          + String.join(", ", KNOWN.stream().map(Known::name).toList())
          + ". The last four are sluice only: attach_last 1 runs the plane behind other tcx programs,"
          + " so that they can filter its packets; ipvs_order 1 schedules from the newest server to the"
          + " oldest instead of in the declared order; udp_is_inactive 1 does not count UDP as"
          + " load; these two take effect at the next start of the daemon. connections is the size of"
          + " the connection table, which otherwise grows as it is needed; a larger one takes"
          + " effect at once. sloppy_tcp 1 adopts connections that another director opened: with"
          + " sh, mh and maglev they stay with their server. native_xdp INTERFACE… forwards in the"
          + " drivers of these cards instead of at tc, which is faster; most drivers reset the link"
          + " when it is turned on or off. Only for the kernel's IPVS: "
          + String.join(", ", INERT.stream().map(Inert::name).toList())
          + ".";

  private LvsSettings() {}

  static void line(ConfigurationBuilder config, Args args) {
    Word name = args.poll();
    if (name == null) {
      return;
    }
    Word value = args.require("a value of " + name.text());
    if (value == null) {
      return;
    }
    if (name.text().equals(NATIVE_XDP)) {
      config.xdpSettings.add(name);
      nativeXdp(config, args, value);
      args.rest().forEach(device -> nativeXdp(config, args, device));
      return;
    }
    for (Known k : KNOWN) {
      if (k.name().equals(name.text())) {
        Long number = Types.integer(args, value, k.least(), k.most());
        if (number != null) {
          config.lvsSettings.add(new LvsSetting(k.name(), number.intValue()));
          if (List.of("connections", "attach_last").contains(k.name())
              || (number == 0 && List.of("ipvs_order", "udp_is_inactive").contains(k.name()))) {
            config.xdpSettings.add(name);
          }
        }
        return;
      }
    }
    for (Inert i : INERT) {
      if (i.name().equals(name.text())) {
        inert(config, args, name, i, value.text());
        return;
      }
    }
    args.invalid(
        name,
        "unknown-setting",
        "'" + name.text() + "' is not a setting of the forwarding plane",
        Suggestion.inFile(
                name.text(),
                Stream.concat(KNOWN.stream().map(Known::name), Stream.of(NATIVE_XDP)).toList())
            .map(near -> "did you mean '" + near + "'?")
            .orElse("see docs/reference/configuration.md, lvs_settings"));
  }

  /** A missing interface costs only speed, so it does not keep the file from loading. */
  private static void nativeXdp(ConfigurationBuilder config, Args args, Word device) {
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

  private static void inert(
      ConfigurationBuilder config, Args args, Word name, Inert known, String value) {
    List<Word> more = args.rest();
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
      config.sysctlsOnly.add(name);
    }
    if (!value.equals(known.standing())) {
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
