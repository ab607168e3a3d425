package dev.sluice.daemon.reload;

import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.config.AccessListKeeper;
import dev.sluice.config.LoadResult;
import dev.sluice.daemon.history.AcceptedConfigStore;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.linux.DecodedText;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * Applies {@link AccessListKeeper} at a start, when there is no running configuration to compare
 * with. The newest stored revision may have the same fault as the file, so the revisions are
 * replayed from the last one that had only its own lists.
 */
final class StoredAccessLists {
  private static final Pattern KEYWORD = Pattern.compile("allow|deny");

  private StoredAccessLists() {}

  /** Returns the file with the {@code allow} and {@code deny} lines that its faults hide. */
  static LoadResult addTo(RunOptions options, LoadResult file) {
    if (file.text().accessListGaps().isEmpty()) {
      return file;
    }
    List<StoredRevision> history = new AcceptedConfigStore(options.runtimeDir()).history().toList();
    // Many files of keepalived have harmless errors and never had a list. They start without delay.
    if (history.stream()
        .flatMap(revision -> revision.files().files().stream())
        .noneMatch(text -> KEYWORD.matcher(DecodedText.of(text.bytes()).text()).find())) {
      return file;
    }
    Path main = Objects.requireNonNull(options.configFile());
    List<LoadResult> versions = new ArrayList<>(List.of(file));
    for (int i = 0;
        i < history.size() && !versions.getLast().text().accessListGaps().isEmpty();
        i++) {
      RefusedFileFallback.load(options, main, history.get(i).files()).ifPresent(versions::add);
      if (history.get(i).details() != null && !history.get(i).keepsLists()) {
        break;
      }
    }
    return versions.reversed().stream().reduce(AccessListKeeper::keep).orElseThrow();
  }
}
