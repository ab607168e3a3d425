package dev.sluice.diagnose.otherdaemons;

import dev.sluice.diagnose.otherdaemons.GnuOptionParser.Argument;
import dev.sluice.diagnose.otherdaemons.GnuOptionParser.BadLineException;
import dev.sluice.diagnose.otherdaemons.GnuOptionParser.Given;
import dev.sluice.diagnose.otherdaemons.GnuOptionParser.Option;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A parsed keepalived command line: the options of keepalived 2.4, plus sluice's own long options.
 * sluice parses its own arguments with it when it is started in place of keepalived, and {@link
 * OtherDaemon} parses those of other processes.
 *
 * @param configFile the configuration file as written, or null
 * @param vrrp whether VRRP runs; false with {@code -C} alone
 * @param checkers whether health checks and virtual servers run; false with {@code -P} alone
 * @param bfd whether BFD sessions run; false with {@code -B}
 * @param foreground {@code -n}
 * @param logConsole {@code -l}
 * @param logFacility the name of the syslog facility that {@code -S} selects, or null
 * @param logDetail how often {@code -D} was given
 * @param pidFile the pid file as written, or null for the one in the runtime directory
 * @param keepPlane {@code -I} or {@code --keep-plane}
 * @param configId {@code -i}, or null for the short host name
 * @param testLog the file of {@code -t}, or null for standard output
 * @param signalName the value of {@code --signum}
 * @param snmp {@code -x} and {@code -A}
 * @param childPidFiles the values of {@code -r}, {@code -c} and {@code -b}, as written
 * @param ignoredOptions one message for each option that is accepted but has no effect in sluice
 */
public record KeepalivedOptions(
    Action action,
    @Nullable String configFile,
    boolean vrrp,
    boolean checkers,
    boolean bfd,
    boolean foreground,
    boolean logConsole,
    @Nullable String logFacility,
    int logDetail,
    @Nullable String pidFile,
    boolean keepPlane,
    @Nullable String configId,
    @Nullable String testLog,
    @Nullable String signalName,
    @Nullable String plane,
    @Nullable String xdpMode,
    @Nullable String logLevel,
    SnmpOption snmp,
    @Nullable String api,
    List<String> childPidFiles,
    List<String> ignoredOptions) {

  public KeepalivedOptions {
    ignoredOptions = List.copyOf(ignoredOptions);
    childPidFiles = List.copyOf(childPidFiles);
  }

  /** What the command line asks the program to do. */
  public enum Action {
    RUN,
    TEST,
    HELP,
    VERSION,
    SIGNAL_NUMBER
  }

  private static final GnuOptionParser PARSER =
      new GnuOptionParser(
          List.of(
              required('f', "use-file"),
              flag('P', "vrrp"),
              flag('C', "check"),
              flag('B', "no_bfd"),
              flag('\0', "all"),
              flag('n', "dont-fork"),
              flag('l', "log-console"),
              flag('D', "log-detail"),
              required('S', "log-facility"),
              flag('G', "no-syslog"),
              required('u', "umask"),
              flag('d', "dump-conf"),
              flag('X', "release-vips"),
              flag('V', "dont-release-vrrp"),
              flag('I', "dont-release-ipvs"),
              flag('R', "dont-respawn"),
              required('p', "pid"),
              required('r', "vrrp_pid"),
              required('c', "checkers_pid"),
              required('b', "bfd_pid"),
              flag('T', "genhash"),
              flag('a', "address-monitoring"),
              required('s', "namespace"),
              required('i', "config-id"),
              flag('e', "all-config"),
              flag('x', "snmp"),
              required('A', "snmp-agent-socket"),
              optional('t', "config-test"),
              flag('m', "core-dump"),
              optional('M', "core-dump-pattern"),
              optional('\0', "perf"),
              optional('\0', "debug"),
              flag('\0', "no-mem-check"),
              required('\0', "signum"),
              required('\0', "config-fd"),
              flag('\0', "ignore-sigint"),
              flag('v', "version"),
              flag('h', "help"),
              required('\0', "plane"),
              required('\0', "api"),
              required('\0', "xdp-mode"),
              required('\0', "log-level"),
              flag('\0', "keep-plane")));

  private static Option flag(char letter, String name) {
    return new Option(letter, name, Argument.NONE);
  }

  private static Option required(char letter, String name) {
    return new Option(letter, name, Argument.REQUIRED);
  }

  private static Option optional(char letter, String name) {
    return new Option(letter, name, Argument.OPTIONAL);
  }

  /** Parses a command line. The message of the exception is meant for the user. */
  public static KeepalivedOptions parse(List<String> args) throws BadLineException {
    GnuOptionParser.Line line = PARSER.parse(args);
    if (!line.operands().isEmpty()) {
      throw new BadLineException("unexpected '" + String.join("', '", line.operands()) + "'");
    }
    var builder = new Builder();
    for (Given given : line.options()) {
      builder.take(given);
    }
    return builder.build();
  }

  /** Collects the options. A later option overrides an earlier one, as in keepalived. */
  private static final class Builder {
    private Action action = Action.RUN;
    private @Nullable String configFile;
    private boolean onlyVrrp;
    private boolean onlyCheckers;
    private boolean withoutBfd;
    private boolean foreground;
    private boolean logConsole;
    private @Nullable String logFacility;
    private int logDetail;
    private @Nullable String pidFile;
    private boolean keepPlane;
    private @Nullable String configId;
    private @Nullable String testLog;
    private @Nullable String signalName;
    private @Nullable String plane;
    private @Nullable String xdpMode;
    private @Nullable String logLevel;
    private @Nullable String api;
    private final List<String> childPidFiles = new ArrayList<>();
    private SnmpOption snmp = SnmpOption.NONE;
    private final Set<String> ignoredOptions = new LinkedHashSet<>();

    void take(Given given) throws BadLineException {
      String name = given.option().name();
      @Nullable String value = given.value();
      switch (name) {
        case "use-file" -> configFile = value;
        case "vrrp" -> onlyVrrp = true;
        case "check" -> onlyCheckers = true;
        case "no_bfd" -> withoutBfd = true;
        case "all" -> onlyVrrp = onlyCheckers = true;
        case "dont-fork" -> foreground = true;
        case "log-console" -> logConsole = true;
        case "log-facility" -> logFacility = facility(String.valueOf(value));
        case "log-detail" -> logDetail++;
        case "pid" -> pidFile = value;
        case "vrrp_pid", "checkers_pid", "bfd_pid" -> childPidFiles.add(String.valueOf(value));
        case "api" -> api = value;
        case "dont-release-ipvs", "keep-plane" -> keepPlane = true;
        case "config-test" -> {
          action = stronger(Action.TEST);
          testLog = value;
        }
        case "signum" -> {
          action = stronger(Action.SIGNAL_NUMBER);
          signalName = value;
        }
        case "version" -> action = stronger(Action.VERSION);
        case "help" -> action = stronger(Action.HELP);
        case "plane" -> plane = value;
        case "xdp-mode" -> xdpMode = value;
        case "log-level" -> logLevel = value;
        case "snmp" -> snmp = new SnmpOption(true, snmp.socket());
        case "snmp-agent-socket" -> snmp = new SnmpOption(snmp.all(), value);
        case "namespace" ->
            throw new BadLineException(
                "--namespace is not supported; start sluice inside it: 'ip netns exec "
                    + value
                    + " sluice ...' with a --pid or --runtime-dir of its own");
        case "config-id" -> configId = value;
        case "config-fd" ->
            throw new BadLineException("--config-fd is internal to keepalived; give a FILE");
        case "genhash" ->
            throw new BadLineException("--genhash is not supported; use 'curl -s URL | md5sum'");
        default -> ignoredOptions.add(noEffect(given.option()));
      }
    }

    /** keepalived starts with an invalid facility too. */
    private @Nullable String facility(String value) {
      String name = value.matches("[0-7]") ? "local" + value : value;
      if (name.matches("local[0-7]|user|daemon")) {
        return name;
      }
      ignoredOptions.add(
          "-S " + value + " changes nothing: write 0 to 7, local0 to local7, user or daemon");
      return logFacility;
    }

    /**
     * Returns the action to keep. {@code --help} and {@code --version} take precedence over later
     * options.
     */
    private Action stronger(Action asked) {
      return action == Action.HELP || action == Action.VERSION ? action : asked;
    }

    private static String noEffect(Option option) {
      String why =
          switch (option.name()) {
            case "dont-respawn" -> "there are no child processes to restart";
            case "core-dump", "core-dump-pattern", "no-mem-check", "perf", "debug" ->
                "it is about keepalived's C code";
            case "umask" -> "write 'umask' in global_defs instead";
            case "no-syslog" -> "with -n -l, and without -S, sluice logs only to the console";
            case "dump-conf" -> "SIGUSR1 writes the configuration to a file";
            case "address-monitoring" -> "sluice does not log the addresses of other programs";
            case "dont-release-vrrp" -> "a stop always removes the VIPs";
            default -> "sluice has no such setting";
          };
      String letter = option.letter() == 0 ? "" : "-" + option.letter() + ", ";
      return letter + "--" + option.name() + " changes nothing: " + why;
    }

    KeepalivedOptions build() {
      boolean both = onlyVrrp == onlyCheckers;
      return new KeepalivedOptions(
          action,
          configFile,
          both || onlyVrrp,
          both || onlyCheckers,
          !withoutBfd,
          foreground,
          logConsole,
          logFacility,
          logDetail,
          pidFile,
          keepPlane,
          configId,
          testLog,
          signalName,
          plane,
          xdpMode,
          logLevel,
          snmp,
          api,
          childPidFiles,
          new ArrayList<>(ignoredOptions));
    }
  }
}
