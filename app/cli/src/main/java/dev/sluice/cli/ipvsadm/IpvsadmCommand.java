package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsListingSorter;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.cli.command.Terminal;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Emulates the ipvsadm tool, with its options, output and exit codes. {@code Main} calls it for
 * {@code sluice ipvsadm …}, and when the launcher is called as {@code ipvsadm}, {@code
 * ipvsadm-save} or {@code ipvsadm-restore}.
 *
 * <p>{@link IpvsadmParser} parses the line, and this class executes the command against an {@link
 * IpvsAccess}, on the caller's thread. The daemon also runs this class, through {@link
 * IpvsadmListingRenderer}, to format long listings.
 */
public final class IpvsadmCommand {
  /**
   * The approximate number of characters that are buffered before a part of a long listing is
   * printed.
   */
  private static final int CHUNK_CHARS = 16 << 10;

  /** The version line of the ipvsadm release that is emulated. */
  private static final String VERSION =
      "ipvsadm v1.31 2019/12/24 (compiled with popt and IPVS v1.2.1)";

  private final IpvsAccess table;
  private final Terminal terminal;
  private final InputStream in;
  private final NameLookup names;

  IpvsadmCommand(IpvsAccess table, Terminal terminal, InputStream in, NameLookup names) {
    this.table = table;
    this.terminal = terminal;
    this.in = in;
    this.names = names;
  }

  /** Returns whether the launcher's name selects the ipvsadm emulation. */
  public static boolean isIpvsadmName(String name) {
    return name.equals("ipvsadm") || name.equals("ipvsadm-save") || name.equals("ipvsadm-restore");
  }

  /** Returns every long option with its dashes, for shell completion. */
  public static List<String> longOptions() {
    return Arrays.stream(IpvsadmOption.values()).map(o -> "--" + o.longName()).toList();
  }

  /** Returns the help text that {@code -h} prints. */
  public static String help() {
    return IpvsadmHelp.text();
  }

  /**
   * Executes a command line.
   *
   * @param name the name by which the launcher was called; any name other than those of the save
   *     and restore scripts means plain ipvsadm
   * @return the exit code
   */
  public static int run(String name, List<String> words, Terminal terminal, RuntimeDir runtime) {
    var command =
        new IpvsadmCommand(
            new DaemonIpvsAccess(runtime), terminal, System.in, new SystemNameLookup());
    return switch (name) {
      case "ipvsadm-save" -> command.saveScript(words);
      case "ipvsadm-restore" -> command.restoreScript(words);
      default -> command.run(words);
    };
  }

  /** Parses and executes a command line, and returns the exit code. */
  int run(List<String> words) {
    try {
      ParsedIpvsadmCommand command = IpvsadmParser.parse(words, names);
      // The switch in execute would first generate a class, and scripts make many changes.
      if (command instanceof ParsedIpvsadmCommand.Change single) {
        return change(single.change());
      }
      boolean printed =
          IpvsadmListingRenderer.isFormattedByDaemon(command) && table.print(words, terminal.out());
      return printed ? ExitCode.OK : execute(command);
    } catch (IpvsadmUsageException e) {
      terminal.err().println(e.text());
      return e.exitCode();
    } catch (CommandException e) {
      terminal.err().println(e.getMessage());
      return e.exitCode();
    }
  }

  /** Runs {@code ipvsadm-save [-n]}, which is equivalent to {@code ipvsadm -S}. */
  private int saveScript(List<String> words) {
    var line = new ArrayList<>(List.of("-S"));
    line.addAll(words);
    return run(line);
  }

  /** Runs {@code ipvsadm-restore}, which replaces the table with the rules from standard input. */
  int restoreScript(List<String> words) {
    if (!words.isEmpty()) {
      terminal.err().println("ipvsadm-restore takes no arguments: rules come by standard input");
      return IpvsadmUsageException.USAGE;
    }
    try {
      return new IpvsadmRuleRestorer(table, names, terminal.err()).replace(in);
    } catch (CommandException e) {
      terminal.err().println(e.getMessage());
      return e.exitCode();
    }
  }

  /** Executes a parsed command, and returns the exit code. */
  int execute(ParsedIpvsadmCommand command) {
    return switch (command) {
      case ParsedIpvsadmCommand.Change(IpvsChange change) -> change(change);
      case ParsedIpvsadmCommand.List list -> list(list);
      case ParsedIpvsadmCommand.Save save -> {
        IpvsTable all = save.full() ? table.services() : table.sortedServices(false);
        IpvsadmSaveFormatter.print(all, save.full(), nameLookupFor(save.numeric()), terminal.out());
        yield ExitCode.OK;
      }
      case ParsedIpvsadmCommand.LocalAddresses(IpvsKey only) -> localAddresses(only);
      case ParsedIpvsadmCommand.Restore() ->
          new IpvsadmRuleRestorer(table, names, terminal.err()).add(in);
      case ParsedIpvsadmCommand.StartDaemon(IpvsDaemon daemon) ->
          change(IpvsChange.ofDaemon(IpvsChange.Operation.START_DAEMON, daemon));
      case ParsedIpvsadmCommand.StopDaemon(IpvsDaemon.Role role) ->
          change(
              IpvsChange.ofDaemon(
                  IpvsChange.Operation.STOP_DAEMON, new IpvsDaemon(role, "", 0, 0, "", 0, 0)));
      case ParsedIpvsadmCommand.Help() -> {
        print(IpvsadmHelp.text());
        yield ExitCode.OK;
      }
      case ParsedIpvsadmCommand.Version() -> {
        print(VERSION + "\n");
        yield ExitCode.OK;
      }
    };
  }

  private void print(String text) {
    terminal.out().print(text);
  }

  private int refuse(String text) {
    terminal.err().println(text);
    return IpvsadmUsageException.REFUSED;
  }

  private NameLookup nameLookupFor(boolean numeric) {
    return numeric ? NameLookup.NUMERIC : names;
  }

  private int change(IpvsChange change) {
    IpvsOutcome outcome = table.change(List.of(change)).getFirst();
    if (!outcome.done()) {
      return refuse(IpvsadmErrorMessages.text(change.operation(), outcome));
    }
    IpvsadmErrorMessages.note(outcome).ifPresent(terminal.err()::println);
    return ExitCode.OK;
  }

  /** Prints the running sync daemons. Like ipvsadm, it prints nothing if there are none. */
  private void printSyncDaemons(@Nullable List<IpvsTable.Daemon> running) {
    for (IpvsTable.Daemon of : running == null ? List.<IpvsTable.Daemon>of() : running) {
      IpvsDaemon d = of.daemon();
      String role = d.role().name().toLowerCase(Locale.ROOT);
      print(
          "%s sync daemon (mcast=%s, syncid=%d, maxlen=%d, group=%s, port=%d, ttl=%d)\n"
              .formatted(
                  role,
                  d.interfaceName(),
                  d.syncId(),
                  d.maxLength(),
                  d.group(),
                  d.port(),
                  d.ttl()));
      if (!of.fault().isEmpty()) {
        terminal.err().println("sluice: the " + role + " sync daemon waits: " + of.fault());
      }
    }
  }

  /**
   * Lists the full-NAT local addresses with the columns of DPVS. The conflicts are always 0, and no
   * connections are shown, because sluice counts them by server.
   */
  private int localAddresses(@Nullable IpvsKey only) {
    List<IpvsTable.Service> found = table.services(only, false).services();
    if (only != null && found.stream().noneMatch(s -> s.service().key().equals(only))) {
      return refuse(IpvsadmErrorMessages.NO_SERVICE);
    }
    var text = new StringBuilder(row("VIP:VPORT", "TOTAL", "SNAT_IP", "CONFLICTS", "CONNS"));
    for (IpvsTable.Service s : IpvsListingSorter.services(found, one -> one.service().key())) {
      IpvsKey key = s.service().key();
      if (only == null || key.equals(only)) {
        List<String> seen = s.service().localAddressesOrEmpty();
        String place =
            key.kind() == IpvsKey.Kind.FWM
                ? "FWM " + key.mark()
                : IpvsadmFieldFormatter.endpoint(
                    key.address(), key.port(), key.kind(), NameLookup.NUMERIC);
        text.append("%-20s %-8d \n".formatted(place, seen.size()));
        seen.forEach(address -> text.append(row("", "", address, "0", "-")));
      }
    }
    print(text.toString());
    return ExitCode.OK;
  }

  private static String row(String... columns) {
    return "%-20s %-8s %-20s %-10s %-10s\n".formatted((Object[]) columns);
  }

  private int list(ParsedIpvsadmCommand.List list) {
    switch (list.subject()) {
      case TABLE -> {
        boolean templates = list.columns() == ParsedIpvsadmCommand.Columns.PERSISTENT;
        IpvsTable all =
            list.sorted() && list.only() == null
                ? table.sortedServices(templates)
                : table.services(list.only(), templates);
        boolean known =
            list.only() == null
                || all.services().stream().anyMatch(s -> s.service().key().equals(list.only()));
        if (!known) {
          terminal.err().println(IpvsadmErrorMessages.NO_SERVICE);
          return ExitCode.FAILED;
        }
        IpvsadmServiceListing.print(all, list, nameLookupFor(list.numeric()), terminal.out());
      }
      case CONNECTIONS -> {
        var listing = new ConnectionListing(list.engines(), nameLookupFor(list.numeric()));
        var text = new StringBuilder(listing.titles());
        for (IpvsTable.Connection c : table.connections().connections()) {
          text.append(listing.line(c));
          if (text.length() > CHUNK_CHARS) {
            print(text.toString());
            text.setLength(0);
          }
        }
        print(text.toString());
      }
      case TIMEOUTS -> {
        IpvsChange.Timeouts t = table.services().timeouts();
        print(
            "Timeout (tcp tcpfin udp): %d %d %d\n"
                .formatted(t.tcpSeconds(), t.tcpFinSeconds(), t.udpSeconds()));
      }
      case DAEMONS -> printSyncDaemons(table.services().daemons());
    }
    return ExitCode.OK;
  }
}
