package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A reading of a configuration knows which of its files were edited since. */
class EditedFileTest {
  private static final String TEXT = "include *.inc\n";

  private int seconds;

  /** Each write has its own time, however coarse the file system's clock is. */
  private Path write(Path file, String text) throws IOException {
    return Files.setLastModifiedTime(
        Files.writeString(file, text), FileTime.fromMillis(++seconds * 1000L));
  }

  private static ConfigFile.Reading read(ConfigFile file) {
    LoadResult _ = file.read(ConfigEnvironment.ofThisHost());
    return file.lastReading();
  }

  @Test
  void contentsCountAndTimesDoNot(@TempDir Path folder) throws IOException {
    Path main = write(folder.resolve("sluice.conf"), TEXT);
    ConfigFile.Reading reading = read(new ConfigFile(main));
    assertThat(reading.editedFiles()).isEmpty();

    write(main, TEXT);
    assertThat(reading.editedFiles()).isEmpty();
    write(main, "include *.old\n");
    assertThat(reading.editedFiles()).containsExactly(main);
    assertThat(reading.editedFiles()).containsExactly(main);
    write(main, TEXT);
    assertThat(reading.editedFiles()).isEmpty();
  }

  @Test
  void includesThatChangeComeOrGoCountUntilTheNextReading(@TempDir Path folder) throws IOException {
    Path changed = write(folder.resolve("a.inc"), "# a\n");
    Path gone = write(folder.resolve("b.inc"), "# b\n");
    var file = new ConfigFile(write(folder.resolve("sluice.conf"), TEXT));
    ConfigFile.Reading reading = read(file);

    write(changed, "# A\n");
    Files.delete(gone);
    write(folder.resolve("c.txt"), "# not included\n");
    Path added = write(folder.resolve("c.inc"), "# c\n");

    assertThat(reading.editedFiles()).containsExactly(changed, gone, added);
    assertThat(read(file).editedFiles()).isEmpty();
  }
}
