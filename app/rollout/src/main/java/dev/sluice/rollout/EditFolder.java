package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.CopyBase;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Readers;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.LoadResult;
import dev.sluice.daemon.history.ConfigTree;
import dev.sluice.linux.FileError;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The private folder in which {@code sluice edit} keeps a copy of the active configuration until
 * the change is installed. The folder is a {@link ConfigTree}, so editing the copy of an include
 * with an absolute path does not touch the installed file.
 */
public record EditFolder(WorkingCopy copy, CopyBase.Checkout checkout, ConfigTree tree) {
  /** Matches the backup, swap and lock files of editors, and sluice's own record. */
  private static final Pattern NO_CONFIGURATION =
      Pattern.compile("[.#].*|.*(~|\\.(bak|orig|save(\\.\\d+)?))|DEADJOE");

  /** Copies the active files into a new folder below {@code parent}. */
  public static EditFolder create(Path parent, RunningFiles running, FileSet files)
      throws IOException {
    Path root = createRoot(Files.createDirectories(parent).toRealPath());
    var tree = new ConfigTree(root, Path.of(running.configFile()).toAbsolutePath().normalize());
    for (FileText file : files.files()) {
      tree.write(file);
    }
    var checkout =
        new CopyBase.Checkout(
            tree.main().toString(), !running.members().isEmpty(), running.added());
    return new EditFolder(
        WorkingCopy.create(tree.copyOf(FileText.MAIN), files, checkout), checkout, tree);
  }

  /**
   * Creates a folder with a short name, because the operator has to type it to continue an edit.
   */
  private static Path createRoot(Path parent) throws IOException {
    for (int number = ThreadLocalRandom.current().nextInt(1000, 10_000); ; number++) {
      try {
        return Files.createDirectory(
            parent.resolve("edit-" + number),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      } catch (FileAlreadyExistsException _) {
        // A kept edit has this number.
      }
    }
  }

  /** Returns the main files of the edits below {@code parent} that were never finished. */
  public static List<Path> keptEdits(Path parent, String configFile) {
    return Stream.ofNullable(parent.toFile().listFiles())
        .flatMap(Stream::of)
        .map(root -> Path.of(root.getPath(), configFile))
        .filter(main -> of(main).filter(folder -> !folder.changedNames().isEmpty()).isPresent())
        .sorted()
        .toList();
  }

  /** Returns the folder whose main file this is, or empty for any other file. */
  public static Optional<EditFolder> of(Path file) {
    WorkingCopy copy = WorkingCopy.at(file).orElse(null);
    CopyBase.Checkout checkout = copy == null ? null : copy.base().checkout();
    if (copy == null || checkout == null || !copy.base().path().endsWith(checkout.configFile())) {
      return Optional.empty();
    }
    String path = copy.base().path();
    Path root = Path.of(path.substring(0, path.length() - checkout.configFile().length()));
    // The folder is deleted in the end, so a forged record must not be able to name another one.
    return String.valueOf(root.getFileName()).matches("edit-\\d+")
        ? Optional.of(
            new EditFolder(copy, checkout, new ConfigTree(root, Path.of(checkout.configFile()))))
        : Optional.empty();
  }

  /** Returns the copy of an installed or new file, given its path relative to the main file. */
  public Path copyForEditing(Path installed) throws IOException {
    String name = FileText.nameOf(installed, tree.main());
    AtomicFile.createFolderOf(tree.copyOf(name));
    boolean _ = adopt(name);
    return tree.copyOf(name);
  }

  /** Copies a file that exists on this host, but that the active configuration does not include. */
  private boolean adopt(String name) throws IOException {
    Path installed = tree.installed(name);
    boolean isNew =
        copy.base().files().find(name).isEmpty()
            && !Files.exists(tree.copyOf(name))
            && Files.isRegularFile(installed);
    if (isNew) {
      FileText text;
      try (var _ = DaemonUser.at(tree.main())) {
        text = LocalRolloutAgentHost.readFile(name, installed);
      }
      tree.write(text);
    }
    return isNew;
  }

  /** Parses the copy. A new {@code include} line also finds the files that exist on this host. */
  LoadResult parse(ConfigEnvironment environment) {
    LoadResult loaded = tree.open(copy.file().toString()).read(environment);
    boolean changed = false;
    try {
      for (Path match : loaded.text().unreadMatches()) {
        String name = FileText.nameOf(match, tree.main());
        changed |= !checkout.unloaded().contains(name) && adopt(name);
      }
      for (Path included : loaded.text().checksums().keySet().stream().skip(1).toList()) {
        changed |= hideBackup(FileText.nameOf(included, tree.main()));
      }
    } catch (IOException e) {
      throw CommandException.failed("cannot write to " + tree.root() + ": " + FileError.reason(e));
    }
    return changed ? parse(environment) : loaded;
  }

  /** Gives a file that the editor has left behind a name that no include pattern matches. */
  private boolean hideBackup(String name) throws IOException {
    Path file = tree.copyOf(name);
    String fileName = String.valueOf(file.getFileName());
    boolean isBackup =
        NO_CONFIGURATION.matcher(fileName).matches()
            && !fileName.startsWith(".")
            && copy.base().files().find(name).isEmpty()
            && (checkout.unloaded().contains(name) || !Files.exists(tree.installed(name)));
    if (isBackup) {
      AtomicFile.renameSynced(file, file.resolveSibling("." + fileName));
    }
    return isBackup;
  }

  /**
   * Returns the main file and the files that these readings have included, with the permissions of
   * the installed files.
   *
   * @throws CommandException if the operator has edited a file that nothing includes
   */
  FileSet files(Collection<LoadResult> readings) {
    Set<String> names = new LinkedHashSet<>(List.of(FileText.MAIN));
    readings.forEach(loaded ->
        loaded.text().checksums().keySet().stream()
            .skip(1)
            .forEach(path -> names.add(FileText.nameOf(path, tree.main()))));
    if (!checkout.cluster()) {
      // The daemon may have been started with another ID for its conditional lines.
      copy.base().files().files().stream()
          .map(FileText::name)
          .filter(name -> Files.exists(tree.copyOf(name)))
          .forEach(names::add);
    }
    for (String name : changedNames()) {
      if (!names.contains(name) && Files.exists(tree.copyOf(name))) {
        throw CommandException.failed(
            "no include line matches "
                + tree.installed(name)
                + ": add one, or delete "
                + tree.copyOf(name));
      }
    }
    return new FileSet(names.stream().map(this::read).toList());
  }

  private FileText read(String name) {
    FileSet base = copy.base().files();
    Readers readers =
        base.find(name)
            .or(() ->
                Optional.of(tree.installed(name))
                    .filter(Files::isRegularFile)
                    .map(file ->
                        LocalRolloutAgentHost.readFile(name, file, tree.main().resolveSibling(""))))
            .or(() -> base.find(FileText.MAIN))
            .map(FileText::readers)
            .orElse(Readers.OWNER);
    return FileText.of(
        name, LocalRolloutAgentHost.readFile(name, tree.copyOf(name)).bytes(), readers);
  }

  /** Returns the names of the files that the operator has changed, added or deleted. */
  public List<String> changedNames() {
    Map<String, String> base = copy.base().files().checksums();
    Set<String> names = new LinkedHashSet<>(base.keySet());
    try (Stream<Path> paths = Files.walk(tree.root())) {
      paths
          .filter(path -> Files.isRegularFile(path) && !path.equals(tree.copyOf(FileText.MAIN)))
          .filter(path -> !NO_CONFIGURATION.matcher(String.valueOf(path.getFileName())).matches())
          .forEach(path ->
              names.add(
                  FileText.nameOf(
                      Path.of("/").resolve(tree.root().relativize(path)), tree.main())));
    } catch (IOException e) {
      throw CommandException.failed("cannot read " + tree.root() + ": " + FileError.reason(e));
    }
    return names.stream()
        .filter(name ->
            !Files.exists(tree.copyOf(name)) || !read(name).checksum().equals(base.get(name)))
        .toList();
  }
}
