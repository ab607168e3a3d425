package dev.sluice.daemon.history;

import dev.sluice.api.rollout.FileText;
import dev.sluice.config.ConfigFile;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * A copy of a configuration in a folder that stands for {@code /}. The copy reads like the
 * installed files, whether its includes have relative or absolute paths.
 *
 * @param main the absolute path at which the main file is installed
 */
public record ConfigTree(Path root, Path main) {
  public ConfigTree {
    // No name can then lead out of the root.
    main = main.toAbsolutePath().normalize();
  }

  /** Returns the path at which the file with this {@link FileText#name} is installed. */
  public Path installed(String name) {
    return (name.equals(FileText.MAIN) ? main : main.resolveSibling(name)).normalize();
  }

  /** Returns the path of the copy of the file with this name. */
  public Path copyOf(String name) {
    return Path.of(root.toString(), installed(name).toString());
  }

  /** Writes the copy of a file, which only its owner may read. */
  public void write(FileText file) throws IOException {
    AtomicFile.createFolderOf(copyOf(file.name()));
    AtomicFile.write(copyOf(file.name()), file.bytes(), "rw-------");
  }

  /** Returns a reader for the copy, whose diagnostics call the main file {@code name}. */
  public ConfigFile open(String name) {
    return new ConfigFile(main).successor(copyOf(FileText.MAIN), name, main, root);
  }

  /** Removes the folder with everything in it. */
  public void delete() throws IOException {
    if (Files.exists(root)) {
      try (Stream<Path> tree = Files.walk(root)) {
        for (Path path : tree.toList().reversed()) {
          Files.delete(path);
        }
      }
    }
  }
}
