package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.ipvs.ListingOrder;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.Terminal;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A line of ipvsadm's, obeyed: {@code sluice ipvsadm …}, or the launcher called as {@code ipvsadm},
 * {@code ipvsadm-save} or {@code ipvsadm-restore}.
 */
public final class IpvsadmCommand {
  /** A long list is printed in pieces of about so many characters. */
  private static final int PIECE = 16 << 10;

  /** The original's, whose options and listings these are. */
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

  /** Whether the launcher's name is one of those that this class obeys. */
  public static boolean called(String name) {
    return name.equals("ipvsadm") || name.equals("ipvsadm-save") || name.equals("ipvsadm-restore");
  }

  /** Every long option with its dashes, for a shell to complete. */
  public static List<String> longOptions() {
    return Arrays.stream(Option.values()).map(o -> "--" + o.word()).toList();
  }

  /** The page that {@code -h} prints. */
  public static String help() {
    return Help.text();
  }

  /**
   * Obeys a line.
   *
   * @param name that the launcher was called by; any other: {@code sluice ipvsadm}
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

  /** Obeys a line; answers the exit code. */
  int run(List<String> words) {
    try {
      IpvsCommand command = Grammar.parse(words, names);
      boolean printed = IpvsadmTexts.has(command) && table.print(words, terminal.out());
      return printed ? ExitCode.OK : obey(command);
    } catch (UsageError e) {
      terminal.err().println(e.text());
      return e.exitCode();
    } catch (CommandException e) {
      terminal.err().println(e.getMessage());
      return e.exitCode();
    }
  }

  /** {@code ipvsadm-save [-n]}: the same as {@code -S}. */
  private int saveScript(List<String> words) {
    var line = new ArrayList<>(List.of("-S"));
    line.addAll(words);
    return run(line);
  }

  /** {@code ipvsadm-restore}: replaces the table. */
  int restoreScript(List<String> words) {
    if (!words.isEmpty()) {
      terminal.err().println("ipvsadm-restore takes no arguments: rules come by standard input");
      return UsageError.USAGE;
    }
    try {
      return new Restore(table, names, terminal.err()).replace(RuleFile.reader(in));
    } catch (CommandException e) {
      terminal.err().println(e.getMessage());
      return e.exitCode();
    }
  }

  /** Obeys a parsed line; answers the exit code. */
  int obey(IpvsCommand command) {
    return switch (command) {
      case IpvsCommand.Change(IpvsChange change) -> change(change);
      case IpvsCommand.List list -> list(list);
      case IpvsCommand.Save save -> {
        IpvsTable all = save.full() ? table.services() : table.sortedServices(false);
        SavedRules.print(all, save.full(), naming(save.numeric()), terminal.out());
        yield ExitCode.OK;
      }
      case IpvsCommand.LocalAddresses(IpvsKey only) -> localAddresses(only);
      case IpvsCommand.Restore() ->
          new Restore(table, names, terminal.err()).add(RuleFile.reader(in));
      case IpvsCommand.StartDaemon(IpvsDaemon daemon) ->
          change(IpvsChange.ofDaemon(IpvsChange.Operation.START_DAEMON, daemon));
      case IpvsCommand.StopDaemon(IpvsDaemon.Role role) ->
          change(
              IpvsChange.ofDaemon(
                  IpvsChange.Operation.STOP_DAEMON, new IpvsDaemon(role, "", 0, 0, "", 0, 0)));
      case IpvsCommand.Help() -> {
        print(Help.text());
        yield ExitCode.OK;
      }
      case IpvsCommand.Version() -> {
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
    return UsageError.REFUSED;
  }

  private NameLookup naming(boolean numeric) {
    return numeric ? NameLookup.NUMERIC : names;
  }

  private int change(IpvsChange change) {
    IpvsOutcome outcome = table.change(List.of(change)).getFirst();
    if (!outcome.done()) {
      return refuse(ErrorMessages.text(change.operation(), outcome));
    }
    ErrorMessages.note(outcome).ifPresent(terminal.err()::println);
    return ExitCode.OK;
  }

  /** Prints the sync daemons; without any, the original prints nothing. */
  private void daemons(@Nullable List<IpvsTable.Daemon> running) {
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

  /** DPVS's columns; no port is ever in conflict here, and connections count by server. */
  private int localAddresses(@Nullable IpvsKey only) {
    List<IpvsTable.Service> found = table.services(only, false).services();
    if (only != null && found.stream().noneMatch(s -> s.service().key().equals(only))) {
      return refuse(ErrorMessages.NO_SERVICE);
    }
    var text = new StringBuilder(row("VIP:VPORT", "TOTAL", "SNAT_IP", "CONFLICTS", "CONNS"));
    for (IpvsTable.Service s : ListingOrder.services(found, one -> one.service().key())) {
      IpvsKey key = s.service().key();
      if (only == null || key.equals(only)) {
        List<String> seen = s.service().seen();
        String place =
            key.kind() == IpvsKey.Kind.FWM
                ? "FWM " + key.mark()
                : ListingFormat.place(key.address(), key.port(), key.kind(), NameLookup.NUMERIC);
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

  private int list(IpvsCommand.List list) {
    switch (list.subject()) {
      case TABLE -> {
        boolean templates = list.columns() == IpvsCommand.Columns.PERSISTENT;
        IpvsTable all =
            list.sorted() && list.only() == null
                ? table.sortedServices(templates)
                : table.services(list.only(), templates);
        boolean known =
            list.only() == null
                || all.services().stream().anyMatch(s -> s.service().key().equals(list.only()));
        if (!known) {
          terminal.err().println(ErrorMessages.NO_SERVICE);
          return ExitCode.FAILED;
        }
        ServiceListing.print(all, list, naming(list.numeric()), terminal.out());
      }
      case CONNECTIONS -> {
        var listing = new ConnectionListing(list.engines(), naming(list.numeric()));
        var text = new StringBuilder(listing.titles());
        for (IpvsTable.Connection c : table.connections().connections()) {
          text.append(listing.line(c));
          if (text.length() > PIECE) {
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
      case DAEMONS -> daemons(table.services().daemons());
    }
    return ExitCode.OK;
  }
}
