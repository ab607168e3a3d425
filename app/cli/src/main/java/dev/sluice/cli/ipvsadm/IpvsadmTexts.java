package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.cli.command.Terminal;
import dev.sluice.daemon.CommandTexts;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** ipvsadm's long lists as the daemon makes them; names are looked up by who wants them. */
public final class IpvsadmTexts {
  private IpvsadmTexts() {}

  /**
   * The text of a line.
   *
   * @param words behind {@code ipvsadm}
   * @return null: it is none that the daemon makes
   */
  public static CommandTexts.@Nullable Text of(List<String> words) {
    IpvsCommand command;
    try {
      command = Grammar.parse(words, NameLookup.NUMERIC);
    } catch (UsageError e) {
      return null;
    }
    return has(command)
        ? (daemon, out) -> {
          var terminal = new Terminal(out, out, Map.of());
          int _ =
              new IpvsadmCommand(
                      new InDaemon(daemon),
                      terminal,
                      InputStream.nullInputStream(),
                      NameLookup.NUMERIC)
                  .obey(command);
        }
        : null;
  }

  /** Whether the daemon makes it. */
  static boolean has(IpvsCommand command) {
    return switch (command) {
      case IpvsCommand.List list ->
          list.numeric()
              && list.only() == null
              && (list.subject() == IpvsCommand.Subject.TABLE
                  || list.subject() == IpvsCommand.Subject.CONNECTIONS);
      case IpvsCommand.Save save -> save.numeric();
      case IpvsCommand.Change _,
          IpvsCommand.LocalAddresses _,
          IpvsCommand.Restore _,
          IpvsCommand.StartDaemon _,
          IpvsCommand.StopDaemon _,
          IpvsCommand.Help _,
          IpvsCommand.Version _ ->
          false;
    };
  }

  /** The table as its owner sees it. */
  private record InDaemon(CommandTexts.Subject daemon) implements IpvsAccess {
    @Override
    public IpvsTable services() {
      return daemon.services(null, false);
    }

    @Override
    public IpvsTable services(@Nullable IpvsKey only, boolean templates) {
      return daemon.services(only, templates);
    }

    @Override
    public IpvsTable sortedServices(boolean templates) {
      return daemon.sortedServices(templates);
    }

    @Override
    public IpvsTable connections() {
      return daemon.connections();
    }

    @Override
    public List<IpvsOutcome> change(List<IpvsChange> changes) {
      throw new IllegalStateException("a list changes nothing");
    }
  }
}
