package dev.sluice.daemon.ipvs.table;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.daemon.process.RuntimeDirCheck;
import dev.sluice.linux.Wording;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The services that ipvsadm could not add because no daemon ran. A program such as ldirectord does
 * not try again, so the next daemon names them until they exist. The file has a service on each
 * line, and ends with a reboot. An instance belongs to the core thread.
 */
public final class MissedServices {
  private static final int MAX_NAMED = 3;

  private final Path file;
  private final Set<String> missing = new TreeSet<>();

  /** Reads what commands have noted since the last daemon. */
  public MissedServices(RuntimeDir runtime) {
    file = fileOf(runtime);
    missing.addAll(read(file));
  }

  /** Notes services for the next daemon, if the caller may write to the runtime directory. */
  public static void note(RuntimeDir runtime, List<IpvsKey> services) {
    Path file = fileOf(runtime);
    try (var _ = RuntimeDirCheck.actAsDaemon(runtime)) {
      List<String> known = read(file);
      List<String> lines =
          services.stream().map(IpvsKey::toString).filter(line -> !known.contains(line)).toList();
      if (!lines.isEmpty()) {
        Files.createDirectories(runtime.directory());
        Files.write(
            file,
            lines,
            StandardOpenOption.CREATE,
            StandardOpenOption.APPEND,
            LinkOption.NOFOLLOW_LINKS);
      }
    } catch (IOException _) {
      // The command fails with its own message anyway.
    }
  }

  /** Forgets the services that exist by now, and all of them once the file has been deleted. */
  public void tick(Supplier<Stream<IpvsKey>> existing) {
    if (missing.isEmpty()) {
      return;
    }
    existing.get().forEach(key -> missing.remove(key.toString()));
    if (missing.isEmpty() || !Files.exists(file)) {
      missing.clear();
      boolean _ = file.toFile().delete();
    }
  }

  /** Returns a problem while a service is missing. */
  public List<Problem> problems() {
    return missing.isEmpty()
        ? List.of()
        : List.of(
            ProblemCode.CHANGE_REFUSED.of(
                Subject.of(Subject.Kind.FILE, file.toString()),
                "ipvsadm could not add %s, because it ran before the daemon"
                    .formatted(Wording.abbreviate(List.copyOf(missing), MAX_NAMED, name -> name)),
                "restart the program that called ipvsadm, such as ldirectord, and let it start after sluice; if nobody needs that service, rm "
                    + file));
  }

  private static Path fileOf(RuntimeDir runtime) {
    return runtime.directory().resolve("ipvsadm-missed");
  }

  private static List<String> read(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException _) {
      return List.of();
    }
  }
}
