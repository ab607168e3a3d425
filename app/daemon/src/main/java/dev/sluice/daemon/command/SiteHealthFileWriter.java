package dev.sluice.daemon.command;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.SiteReport;
import dev.sluice.director.site.VipDnsHealth;
import dev.sluice.linux.state.StateFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Writes the {@code health_file} of a site, which consists of the directors and servers of one data
 * center. The file has one line per address in the form {@code ADDRESS => UP} or {@code ADDRESS =>
 * DOWN}. DNS servers read the file to decide whether to send clients to this site. The director
 * supplies the health. Called on the core thread; the file is written in the background.
 */
public final class SiteHealthFileWriter {
  private final Executor disk;
  private @Nullable StateFile file;
  private @Nullable String text;

  /**
   * Creates the writer. Nothing is written until both {@link #setPath} and {@link #publish} have
   * been called.
   */
  public SiteHealthFileWriter(Executor disk) {
    this.disk = disk;
  }

  /**
   * Sets the path of the file, or null if no file is configured. If the path changes, the file at
   * the old path is removed.
   */
  public void setPath(@Nullable Path path) {
    if (!Objects.equals(path, file == null ? null : file.path())) {
      if (file != null) {
        // Saving null deletes the file.
        file.save(null);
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

  /** Updates the file with the current health of the addresses. */
  public void publish(List<SiteReport.Address> addresses) {
    text = VipDnsHealth.formatHealthFile(addresses);
    write();
  }

  private void write() {
    if (file != null && text != null) {
      file.save(text);
    }
  }

  /** Rewrites the file if the last write failed or the file was removed. Called once a second. */
  public void tick() {
    if (file != null) {
      file.restore();
    }
  }

  /** Returns a problem while the file cannot be written. */
  public List<Problem> problems() {
    return file == null || file.writeError() == null
        ? List.of()
        : List.of(
            ProblemCode.HEALTH_FILE_NOT_WRITTEN.of(
                Subject.of(Subject.Kind.FILE, file.path().toString()),
                "cannot write health_file "
                    + file.path()
                    + ", so name servers do not follow this site: "
                    + file.writeError()));
  }
}
