package dev.sluice.config.read.global;

import dev.sluice.config.model.global.ProcessSettings;
import dev.sluice.config.model.global.ProcessSettings.CarrierDelay;
import dev.sluice.config.model.global.ProcessSettings.PolledInterface;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.Word;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The keywords of the outermost level that open no block of keywords. */
public final class DaemonKeywords {
  public static final Block<Values> ROWS = Block.part();

  private static final Setting<String> NET_NAMESPACE =
      ROWS.value("net_namespace", Types.text("NAME"))
          .absentIsError()
          .meaning(
              "Network namespace to run in, as created by ip netns; a reload cannot change it.");

  private static final Setting<String> NET_NAMESPACE_IPVS =
      ROWS.value("net_namespace_ipvs", Types.optional(Types.text("NAME"), ""))
          .standard("net_namespace")
          .noEffect()
          .meaning("Namespace of IPVS; sluice forwards in the namespace in which it runs.");

  static {
    ROWS.flag("namespace_with_ipsets")
        .noEffect()
        .meaning("Allow ip sets in a namespace; sluice needs none.");
  }

  private static final Setting<String> DAEMON_INSTANCE =
      ROWS.value("instance", Types.text("NAME"))
          .absentIsError()
          .meaning(
              "Distinguishes several daemons on one machine in the names of dump and pid files.");

  private static final Setting<Boolean> USE_PID_DIR =
      ROWS.flag("use_pid_dir")
          .meaning("Started as keepalived, the daemon writes its pid file to /run/keepalived.");

  static {
    ROWS.value("child_wait_time", Types.seconds())
        .byDefault(Duration.ofSeconds(5))
        .noEffect()
        .meaning("Seconds to wait for child processes to exit; sluice has no child processes.");
  }

  private static final Setting<Boolean> LINKBEAT_USE_POLLING =
      ROWS.flag("linkbeat_use_polling")
          .meaning("Poll the link state once a second instead of relying on kernel notifications.");

  private static final Setting<PolledInterface> LINKBEAT_INTERFACES =
      ROWS.list("linkbeat_interfaces", "INTERFACE [MII|ETHTOOL|IOCTL]", DaemonKeywords::polled)
          .meaning("Poll the link state of these interfaces only.");

  private static final Setting<CarrierDelay> INTERFACE_UP_DOWN_DELAYS =
      ROWS.list("interface_up_down_delays", "INTERFACE DOWN [UP]", DaemonKeywords::delay)
          .meaning(
              "Seconds (0..255) for which a link state must be stable before it applies; UP"
                  + " defaults to 0.");

  /** The settings of a file without these keywords. */
  public static final ProcessSettings EMPTY = build(new Values(null));

  private DaemonKeywords() {}

  /** Warns if keepalived would forward in another namespace than sluice. */
  public static void lint(Values root, Diagnostics diagnostics) {
    if (root.has(NET_NAMESPACE_IPVS)
        && !root.get(NET_NAMESPACE_IPVS).equals(root.get(NET_NAMESPACE, ""))) {
      diagnostics.lint(
          root.lineAt(NET_NAMESPACE_IPVS),
          "ipvs-namespace",
          "net_namespace_ipvs names another namespace than the daemon's",
          "clients that arrive there are not served",
          "run a second daemon with the virtual servers in that namespace");
    }
  }

  public static ProcessSettings build(Values root) {
    return new ProcessSettings(
        root.find(NET_NAMESPACE),
        root.find(NET_NAMESPACE_IPVS),
        root.find(DAEMON_INSTANCE),
        root.get(USE_PID_DIR),
        root.get(LINKBEAT_USE_POLLING),
        root.all(LINKBEAT_INTERFACES),
        root.all(INTERFACE_UP_DOWN_DELAYS),
        root.withoutEffect());
  }

  private static @Nullable PolledInterface polled(Args args) {
    Word name = args.poll();
    Word method = args.poll();
    if (name == null || absent(args, name)) {
      return null;
    }
    String way = method == null ? null : method.text();
    if (method != null && !Set.of("MII", "ETHTOOL", "IOCTL").contains(method.text())) {
      args.invalid(
          method, "unknown-value", "unknown polling method '" + way + "'", "MII, ETHTOOL or IOCTL");
      way = null;
    }
    return new PolledInterface(name.text(), way);
  }

  private static @Nullable CarrierDelay delay(Args args) {
    Word name = args.poll();
    if (name == null || absent(args, name)) {
      return null;
    }
    Duration down = args.hasNext() ? Types.seconds("0", "255").read(args) : Duration.ZERO;
    Duration up = args.hasNext() ? Types.seconds("0", "255").read(args) : Duration.ZERO;
    return down == null || up == null ? null : new CarrierDelay(name.text(), down, up);
  }

  private static boolean absent(Args args, Word name) {
    if (args.context().interfaceExists(name.text()) || args.context().interfacesMayCome()) {
      return false;
    }
    args.rest();
    args.invalid(name, "no-such-interface", "there is no interface '" + name.text() + "'", "");
    return true;
  }
}
