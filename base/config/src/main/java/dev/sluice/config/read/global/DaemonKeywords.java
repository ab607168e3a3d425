package dev.sluice.config.read.global;

import dev.sluice.config.model.global.ProcessSettings;
import dev.sluice.config.model.global.ProcessSettings.CarrierDelay;
import dev.sluice.config.model.global.ProcessSettings.PolledInterface;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Declares the top-level keywords that concern the daemon as a whole, such as its network
 * namespace, its instance name and the polling of links. It builds {@link ProcessSettings} from
 * them.
 */
public final class DaemonKeywords {
  public static final KeywordTable<ParsedValues> KEYWORDS = KeywordTable.part();

  private static final Setting<String> NET_NAMESPACE =
      KEYWORDS
          .value("net_namespace", ValueTypes.text("NAME"))
          .absentIsError()
          .meaning(
              "Network namespace to run in, as created by ip netns; a reload cannot change it.");

  private static final Setting<String> NET_NAMESPACE_IPVS =
      KEYWORDS
          .value("net_namespace_ipvs", ValueTypes.optional(ValueTypes.text("NAME"), ""))
          .defaultText("net_namespace")
          .noEffect()
          .meaning("Namespace of IPVS; sluice forwards in the namespace in which it runs.");

  static {
    KEYWORDS
        .flag("namespace_with_ipsets")
        .noEffect()
        .meaning("Allow ip sets in a namespace; sluice needs none.");
  }

  private static final Setting<String> DAEMON_INSTANCE =
      KEYWORDS
          .value("instance", ValueTypes.text("NAME"))
          .absentIsError()
          .meaning(
              "Distinguishes several daemons on one machine in the names of dump and pid files.");

  private static final Setting<Boolean> USE_PID_DIR =
      KEYWORDS
          .flag("use_pid_dir")
          .meaning("Started as keepalived, the daemon writes its pid file to /run/keepalived.");

  static {
    KEYWORDS
        .value("child_wait_time", ValueTypes.seconds())
        .byDefault(Duration.ofSeconds(5))
        .noEffect()
        .meaning("Seconds to wait for child processes to exit; sluice has no child processes.");
  }

  private static final Setting<Boolean> LINKBEAT_USE_POLLING =
      KEYWORDS
          .flag("linkbeat_use_polling")
          .meaning("Poll the link state once a second instead of relying on kernel notifications.");

  private static final Setting<PolledInterface> LINKBEAT_INTERFACES =
      KEYWORDS
          .list(
              "linkbeat_interfaces",
              "INTERFACE [MII|ETHTOOL|IOCTL]",
              DaemonKeywords::parsePolledInterface)
          .meaning("Poll the link state of these interfaces only.");

  private static final Setting<CarrierDelay> INTERFACE_UP_DOWN_DELAYS =
      KEYWORDS
          .list(
              "interface_up_down_delays", "INTERFACE DOWN [UP]", DaemonKeywords::parseCarrierDelay)
          .meaning(
              "Seconds (0..255) for which a link state must be stable before it applies; UP"
                  + " defaults to 0.");

  /** The settings of a file without these keywords. */
  public static final ProcessSettings EMPTY = build(new ParsedValues(null));

  private DaemonKeywords() {}

  /** Warns if keepalived would forward in another namespace than sluice. */
  public static void lint(ParsedValues root, DiagnosticCollector diagnostics) {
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

  public static ProcessSettings build(ParsedValues root) {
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

  private static @Nullable PolledInterface parsePolledInterface(LineArguments args) {
    ConfigToken name = args.poll();
    ConfigToken method = args.poll();
    if (name == null || rejectIfMissing(args, name)) {
      return null;
    }
    String methodName = method == null ? null : method.text();
    if (method != null && !Set.of("MII", "ETHTOOL", "IOCTL").contains(method.text())) {
      args.invalid(
          method,
          "unknown-value",
          "unknown polling method '" + methodName + "'",
          "MII, ETHTOOL or IOCTL");
      methodName = null;
    }
    return new PolledInterface(name.text(), methodName);
  }

  private static @Nullable CarrierDelay parseCarrierDelay(LineArguments args) {
    ConfigToken name = args.poll();
    if (name == null || rejectIfMissing(args, name)) {
      return null;
    }
    Duration down = args.hasNext() ? ValueTypes.seconds("0", "255").read(args) : Duration.ZERO;
    Duration up = args.hasNext() ? ValueTypes.seconds("0", "255").read(args) : Duration.ZERO;
    return down == null || up == null ? null : new CarrierDelay(name.text(), down, up);
  }

  /**
   * Reports the line and returns true if the interface does not exist and {@code
   * dynamic_interfaces} is off.
   */
  private static boolean rejectIfMissing(LineArguments args, ConfigToken name) {
    if (args.context().interfaceExists(name.text()) || args.context().allowsMissingInterfaces()) {
      return false;
    }
    args.takeRemaining();
    args.invalid(name, "no-such-interface", "there is no interface '" + name.text() + "'", "");
    return true;
  }
}
