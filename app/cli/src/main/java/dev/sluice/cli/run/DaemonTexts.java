package dev.sluice.cli.run;

import dev.sluice.cli.ipvsadm.IpvsadmTexts;
import dev.sluice.cli.status.StatusText;
import dev.sluice.cli.top.ServiceLine;
import dev.sluice.daemon.CommandTexts;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The texts that a daemon makes for commands. */
public final class DaemonTexts implements CommandTexts {

  @Override
  public @Nullable Text of(List<String> words) {
    boolean wide = words.equals(StatusText.words(true));
    if (wide || words.equals(StatusText.words(false))) {
      return (daemon, out) -> new StatusText(daemon.status(null), Instant.now(), wide).print(out);
    }
    if (words.equals(ServiceLine.TEXT)) {
      return (daemon, out) -> ServiceLine.write(daemon.status(null), out);
    }
    return !words.isEmpty() && words.getFirst().equals("ipvsadm")
        ? IpvsadmTexts.of(words.subList(1, words.size()))
        : null;
  }
}
