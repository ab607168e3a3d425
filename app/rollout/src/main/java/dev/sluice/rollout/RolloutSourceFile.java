package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.daemon.history.ConfigTree;
import dev.sluice.daemon.history.LocalDirectorFiles;
import dev.sluice.daemon.history.LocalRollback;
import dev.sluice.daemon.reload.RolloutPreview;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.FileError;
import dev.sluice.linux.LimitedFile;
import dev.sluice.linux.process.DaemonUser;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The configuration file that the operator passes to {@code apply --all}, read on the operator's
 * host together with everything that it includes. Includes can differ between directors, so the
 * file is parsed once as each director, and the union of the files is sent to all.
 *
 * @param goal the files to roll out
 * @param members the directors that the file's cluster block names
 */
public record RolloutSourceFile(
    RolloutGoal.Apply goal, List<Member> members, DirectorSiteMap sites) {
  private static final String STANDALONE_ADDRESS = "127.0.0.1";

  /** Returns whether the member stands for a director that {@code sluice edit} changes alone. */
  public static boolean isStandalone(Member member) {
    return member.address().equals(STANDALONE_ADDRESS);
  }

  public static RolloutSourceFile read(Path file) {
    try (var _ = DaemonUser.at(file)) {
      return read(file, EditFolder.of(file).orElse(null));
    }
  }

  private static RolloutSourceFile read(Path file, @Nullable EditFolder edit) {
    FileText main = LocalDirectorFiles.readFile(FileText.MAIN, file);
    ParsedFile parsed =
        edit == null
            ? ParsedFile.of(file)
            : ParsedFile.of(file, director -> edit.parse(ConfigEnvironment.ofDirector(director)));
    parsed
        .findDiagnostic("include-unreadable")
        .ifPresent(complaint -> {
          throw refusal(complaint);
        });
    Cluster cluster = parsed.cluster;
    if (cluster == null && edit != null && !edit.checkout().cluster()) {
      return standalone(edit);
    }
    if (cluster == null || cluster.directors().isEmpty()) {
      throw parsed
          .diagnostics()
          .filter(d -> d.severity() == Diagnostic.Severity.FATAL)
          .findFirst()
          .map(RolloutSourceFile::refusal)
          .orElseGet(() ->
              CommandException.failed(
                  file
                      + " has no cluster block, which names the directors"
                      + (edit == null
                          ? " for --all; 'sluice init' writes an example"
                          : "; restore the block")));
    }
    FileSet files =
        edit != null
            ? edit.files(parsed.results.values())
            : new FileSet(Stream.concat(Stream.of(main), parsed.includedTexts().stream()).toList());
    FileText key;
    try (var _ = DaemonUser.at(edit == null ? cluster.key() : edit.tree().main())) {
      key =
          Files.isReadable(cluster.key())
              ? LocalDirectorFiles.readFile("key", cluster.key())
              : null;
    }
    List<Member> members = RolloutPreview.members(cluster);
    return new RolloutSourceFile(
        new RolloutGoal.Apply(file.toString(), files, parsed.fileCounts(), key),
        members,
        DirectorSiteMap.of(members, RolloutPreview.sites(cluster)));
  }

  /**
   * Returns a stored configuration of the local director, for {@code rollback ID --all}.
   *
   * @param running the files that the local director runs
   */
  public static RolloutSourceFile stored(
      StoredRevision.Target target, RunningFiles running, String local, boolean force) {
    StoredRevision revision = target.revision();
    if (target.confined() && !force) {
      throw CommandException.failed(LocalRollback.confinedRefusal(revision));
    }
    if (revision.lacksIncludes() && running.files().size() > 1) {
      throw CommandException.failed(
          "the included files of %s are not stored; roll back this director, and apply its files to all"
              .formatted(revision.describe()));
    }
    var files =
        new FileSet(
            Stream.concat(revision.files().files().stream(), target.others().stream()).toList());
    ParsedFile parsed;
    try {
      var tree =
          new ConfigTree(Files.createTempDirectory("sluice-"), Path.of(running.configFile()));
      try {
        for (FileText file : files.files()) {
          tree.write(file);
        }
        parsed =
            ParsedFile.of(
                tree.main(),
                director ->
                    tree.open(revision.describe()).read(ConfigEnvironment.ofDirector(director)));
      } finally {
        tree.delete();
      }
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot make a temporary copy of " + revision.describe() + ": " + FileError.reason(e));
    }
    Cluster cluster = parsed.cluster;
    if (cluster == null || cluster.directors().isEmpty()) {
      throw CommandException.failed(
          revision.describe() + " has no cluster block, so it can be restored only without --all");
    }
    // Only a rollout has shown this director the files that it does not include itself.
    parsed.results.forEach((director, result) -> {
      List<String> missing = new ArrayList<>(unmatchedIncludes(result));
      Stream.ofNullable(parsed.results.get(local))
          .forEach(own -> missing.removeAll(unmatchedIncludes(own)));
      if (!missing.isEmpty() && !force) {
        throw CommandException.failed(
            "%s lacks %s, which %s includes; roll back each director by itself, or add --force if there was no such file"
                .formatted(revision.describe(), missing.getFirst(), director));
      }
    });
    List<Member> members = RolloutPreview.members(cluster);
    var origin = new RolloutFileOrigin(local, null, Long.MAX_VALUE, null, null, target);
    String name = Candidate.nameOfRevision(revision.number()) + " of " + local;
    return new RolloutSourceFile(
        new RolloutGoal.Apply(name, files, Map.of(), null, origin),
        members,
        DirectorSiteMap.of(members, RolloutPreview.sites(cluster)));
  }

  private static List<String> unmatchedIncludes(LoadResult result) {
    return result.diagnostics().stream()
        .filter(d -> d.code().equals("include-no-match"))
        .map(d -> String.valueOf(d.subject()))
        .toList();
  }

  private static RolloutSourceFile standalone(EditFolder edit) {
    ConfigEnvironment host = ConfigEnvironment.ofThisHost();
    FileSet files = edit.files(List.of(edit.parse(host)));
    return new RolloutSourceFile(
        new RolloutGoal.Apply(edit.copy().file().toString(), files, Map.of(), null),
        List.of(new Member(host.configId(), STANDALONE_ADDRESS)),
        new DirectorSiteMap(Map.of()));
  }

  /**
   * Returns all included files, if the file has a cluster block and an include with a relative
   * path. Returns empty otherwise.
   */
  public static Optional<List<FileText>> relativeIncludes(Path file) {
    try {
      // A pipe can be read only once, and a large file is slow to parse.
      if (!Files.isRegularFile(file)
          || !new String(LimitedFile.read(file), StandardCharsets.ISO_8859_1).contains("include")) {
        return Optional.empty();
      }
    } catch (IOException _) {
      return Optional.empty();
    }
    ParsedFile parsed = ParsedFile.of(file);
    if (parsed.cluster == null) {
      return Optional.empty();
    }
    parsed
        .findDiagnostic("include-unreadable")
        .ifPresent(complaint -> {
          throw refusal(complaint);
        });
    List<FileText> texts = parsed.includedTexts();
    return texts.stream().anyMatch(text -> !Path.of(text.name()).isAbsolute())
            || parsed
                .findDiagnostic("include-no-match")
                .filter(missing -> missing.subject() != null && !missing.subject().startsWith("/"))
                .isPresent()
        ? Optional.of(texts)
        : Optional.empty();
  }

  private static CommandException refusal(Diagnostic d) {
    return CommandException.failed(
        (d.position() == null ? "" : d.position() + ": ")
            + new Diagnosis(d.message(), d.remedy()).sentence()
            + "; no director was touched");
  }

  /** The results of parsing the file as each director, by the director's name. */
  private record ParsedFile(Path file, @Nullable Cluster cluster, Map<String, LoadResult> results) {
    static ParsedFile of(Path file) {
      return of(file, director -> load(file, ".", director));
    }

    static ParsedFile of(Path file, Function<String, LoadResult> parseAs) {
      LoadResult first = parseAs.apply("");
      Cluster cluster = first.configuration().cluster();
      return new ParsedFile(
          file,
          cluster,
          cluster == null || cluster.directors().isEmpty()
              ? Map.of("", first)
              : cluster.names().stream()
                  .distinct()
                  .collect(Collectors.toMap(name -> name, parseAs)));
    }

    /**
     * Parses the file as the given director, and as if the file were in the subfolder {@code
     * folder}.
     */
    private static LoadResult load(Path file, String folder, String director) {
      return new ConfigFile(file)
          .successor(file, file.toString(), file.resolveSibling(folder).resolve(file.getFileName()))
          .read(ConfigEnvironment.ofDirector(director));
    }

    Stream<Diagnostic> diagnostics() {
      return results.values().stream().flatMap(result -> result.diagnostics().stream());
    }

    Optional<Diagnostic> findDiagnostic(String code) {
      return diagnostics().filter(d -> d.code().equals(code)).findFirst();
    }

    Map<String, Integer> fileCounts() {
      Map<String, Integer> counts = new TreeMap<>();
      results.forEach((name, result) ->
          counts.put(
              name,
              (int)
                  result.text().checksums().keySet().stream()
                      .map(Path::normalize)
                      .distinct()
                      .count()));
      return counts;
    }

    List<FileText> includedTexts() {
      List<FileText> texts = new ArrayList<>();
      Path folder = file.toAbsolutePath().resolveSibling("");
      includes()
          .forEach((name, path) -> texts.add(LocalDirectorFiles.readFile(name, path, folder)));
      return texts;
    }

    /**
     * Returns the included files by the names under which they are sent. A relative include is
     * recognized by the dot that {@link #load} puts into its path. An include through {@code _PWD}
     * looks absolute, but is recognized because it is not found when the file is parsed in another
     * folder.
     */
    Map<String, Path> includes() {
      Path dotted = file.resolveSibling(".");
      Path folder = dotted.normalize();
      Map<String, Path> all = new TreeMap<>();
      results.forEach((director, result) -> {
        List<Path> included = result.text().checksums().keySet().stream().skip(1).toList();
        Set<Path> fixed =
            included.stream().allMatch(path -> path.startsWith(dotted))
                ? Set.of()
                : load(file, ".elsewhere", director).text().checksums().keySet();
        for (Path path : included) {
          boolean relative =
              path.startsWith(dotted) || (path.startsWith(folder) && !fixed.contains(path));
          all.put((relative ? folder.relativize(path) : path).normalize().toString(), path);
        }
      });
      return all;
    }
  }
}
