package dev.sluice.daemon.vrrp;

import dev.sluice.api.RuntimeDir;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Stores which peers have answered on the network of the VIPs (V-97a in docs/development/vrrp.md).
 * Without that proof, a director that boots while its peer is off, and their cable is therefore
 * down, would stay in FAULT.
 */
final class SecondPathFile {
  private final StateFile file;

  /** The proofs that VRRP has reported since the last {@link #tick}, or null. */
  private final AtomicReference<@Nullable Set<String>> unsaved = new AtomicReference<>();

  SecondPathFile(RuntimeDir runtime) {
    file =
        StateFile.persistent(
            runtime.state().resolve("second-paths"),
            "records of the peers on the VIPs' networks",
            "rw-r--r--",
            StateFileChecksum.SECOND_LINE,
            StateFile.thread("storing the second paths"));
  }

  Set<String> load() {
    return file.load(text -> text.lines().skip(1).collect(Collectors.toSet())).orElse(Set.of());
  }

  /** Notes the proofs for the next {@link #tick}, because VRRP's thread must not start a write. */
  void set(Set<String> proofs) {
    unsaved.set(proofs);
  }

  /** Writes changed proofs, or retries a failed write. */
  void tick() {
    Set<String> proofs = unsaved.getAndSet(null);
    if (proofs != null) {
      file.save(
          proofs.stream()
              .sorted()
              .map(line -> line + "\n")
              .collect(Collectors.joining("", "sluice second paths 1\n", "")));
    }
    file.tick();
  }
}
