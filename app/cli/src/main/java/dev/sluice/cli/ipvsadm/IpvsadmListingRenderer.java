package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.cli.command.Terminal;
import dev.sluice.daemon.CommandTextProvider;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Formats ipvsadm's long listings inside the daemon, so that the command only copies text instead
 * of parsing a huge table. The daemon calls it through {@code DaemonOutputRenderers}. Only numeric
 * listings qualify, because name lookups are left to the command.
 */
public final class IpvsadmListingRenderer {
  private IpvsadmListingRenderer() {}

  /**
   * Returns the writer of a command line's output.
   *
   * @param words the arguments after {@code ipvsadm}
   * @return null if the daemon does not format this command
   */
  public static CommandTextProvider.@Nullable Renderer of(List<String> words) {
    ParsedIpvsadmCommand command;
    try {
      command = IpvsadmParser.parse(words, NameLookup.NUMERIC);
    } catch (IpvsadmUsageException e) {
      return null;
    }
    return isFormattedByDaemon(command)
        ? (daemon, out) -> {
          var terminal = new Terminal(out, out, Map.of());
          int _ =
              new IpvsadmCommand(
                      new InDaemon(daemon),
                      terminal,
                      InputStream.nullInputStream(),
                      NameLookup.NUMERIC)
                  .execute(command);
        }
        : null;
  }

  /** Returns whether the daemon formats the output of this command. */
  static boolean isFormattedByDaemon(ParsedIpvsadmCommand command) {
    // A switch over types would first generate a class, which slows every call of the command.
    return command instanceof ParsedIpvsadmCommand.List list
        ? list.numeric()
            && list.only() == null
            && (list.subject() == ParsedIpvsadmCommand.Subject.TABLE
                || list.subject() == ParsedIpvsadmCommand.Subject.CONNECTIONS)
        : command instanceof ParsedIpvsadmCommand.Save save && save.numeric();
  }

  /** Read-only access to the table from inside the daemon. */
  private record InDaemon(CommandTextProvider.DaemonState daemon) implements IpvsAccess {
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
