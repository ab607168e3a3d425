package dev.sluice.daemon.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.testing.ProblemLifecycle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code health_file} lies where the operator says, among the files of other programs. */
class SiteHealthFileWriterTest {
  private static final String UP = "2001:db8::10 => UP\n";

  private static SiteHealthFileWriter publishedAt(Path path) {
    var file = new SiteHealthFileWriter(Runnable::run);
    file.setPath(path);
    file.publish(List.of(new SiteReport.Address("2001:db8::10", true, null)));
    return file;
  }

  @Test
  void aMistypedPathCostsNoOtherFile(@TempDir Path folder) throws IOException {
    Path path = Files.writeString(folder.resolve("servers"), "192.0.2.21\n");
    SiteHealthFileWriter file = publishedAt(path);
    var refused = ProblemLifecycle.raised(ProblemCode.HEALTH_FILE_NOT_WRITTEN, file::problems);
    assertThat(refused.problem().summary()).contains("the file has other content");
    file.setPath(null);
    refused.assertEnded();
    assertThat(path).hasContent("192.0.2.21");
  }

  @Test
  void thatOfTheDaemonBeforeIsReplaced(@TempDir Path folder) throws IOException {
    for (String before : List.of("", "192.0.2.10 => DOWN\n", UP.replace("UP", "DOWN"))) {
      Path path = Files.writeString(folder.resolve("health"), before);
      SiteHealthFileWriter _ = publishedAt(path);
      assertThat(path).hasContent(UP);
    }
  }

  @Test
  void itComesBackWhenItsFolderWasCleared(@TempDir Path folder) throws IOException {
    Path path = folder.resolve("gdnsd/health");
    SiteHealthFileWriter file = publishedAt(path);
    Files.delete(path);
    Files.delete(folder.resolve("gdnsd"));
    file.tick();
    assertThat(path).hasContent(UP);
  }

  @Test
  void itMovesWithItsPath(@TempDir Path folder) {
    SiteHealthFileWriter file = publishedAt(folder.resolve("old"));
    file.setPath(folder.resolve("new"));
    assertThat(folder.resolve("old")).doesNotExist();
    assertThat(folder.resolve("new")).hasContent(UP);
  }
}
