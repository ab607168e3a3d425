package dev.sluice.daemon.order;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.SiteReport;
import dev.sluice.director.site.AddressHealth;
import dev.sluice.linux.state.StateFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A site's {@code health_file}, which name servers read. On the core thread. */
public final class HealthFile {
  private final Executor disk;
  private @Nullable StateFile file;
  private @Nullable String text;

  /** Nothing is written until there is a path and a health. */
  public HealthFile(Executor disk) {
    this.disk = disk;
  }

  /** Takes the file's path; null: there is none. A file at another path is removed. */
  public void moveTo(@Nullable Path path) {
    if (!Objects.equals(path, file == null ? null : file.path())) {
      if (file != null) {
        file.keep(null);
      }
      file =
          path == null
              ? null
              : new StateFile(
                  path,
                  "health of addresses",
                  "name servers cannot see whether the addresses are healthy",
                  Pattern.compile("[0-9a-f.:]+ => (UP|DOWN)"),
                  "rw-r--r--",
                  disk);
      write();
    }
  }

  /** Has the file written. */
  public void publish(List<SiteReport.Address> addresses) {
    text = AddressHealth.file(addresses);
    write();
  }

  private void write() {
    if (file != null && text != null) {
      file.keep(text);
    }
  }

  /** Writes it again if the disk refused it or somebody removed it; once a second. */
  public void tick() {
    if (file != null) {
      file.restore();
    }
  }

  /** A problem while the file cannot be written. */
  public List<Problem> problems() {
    return file == null || file.refusal() == null
        ? List.of()
        : List.of(
            ProblemCode.HEALTH_FILE_NOT_WRITTEN.of(
                Subject.of(Subject.Kind.FILE, file.path().toString()),
                "cannot write health_file "
                    + file.path()
                    + ", so name servers do not follow this site: "
                    + file.refusal()));
  }
}
