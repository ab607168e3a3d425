package dev.sluice.cli.run;

import dev.sluice.api.command.CommandWording;
import dev.sluice.cli.ipvsadm.IpvsadmListingRenderer;
import dev.sluice.cli.status.StatusReportFormatter;
import dev.sluice.cli.top.TopServiceSummary;
import dev.sluice.daemon.CommandTextProvider;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lets the daemon format the large outputs of {@code status}, {@code top} and {@code ipvsadm}
 * itself, so that a command only copies text instead of parsing a report with many thousands of
 * servers. The formatters are in this module, on which the daemon does not depend, so {@link
 * DaemonProcess} passes this object to the daemon at its start.
 */
public final class DaemonOutputRenderers implements CommandTextProvider {

  @Override
  public @Nullable Renderer findRenderer(List<String> words) {
    boolean wide = words.contains("wide");
    var wording = new CommandWording(words.contains("sudo"), "");
    if (words.equals(StatusReportFormatter.textRequest(wide, wording.sudo()))) {
      return (daemon, out) ->
          new StatusReportFormatter(daemon.status(null), Instant.now(), wide).print(out, wording);
    }
    if (words.equals(TopServiceSummary.REQUEST_ARGUMENTS)) {
      return (daemon, out) -> TopServiceSummary.write(daemon.status(null), out);
    }
    return !words.isEmpty() && words.getFirst().equals("ipvsadm")
        ? IpvsadmListingRenderer.of(words.subList(1, words.size()))
        : null;
  }
}
