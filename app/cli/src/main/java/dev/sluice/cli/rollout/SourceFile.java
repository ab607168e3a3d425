package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Member;
import dev.sluice.cli.command.CommandException;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.daemon.reload.RolloutPreview;
import dev.sluice.linux.Diagnosis;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The operator's file with all that any director includes, read on the operator's machine. */
record SourceFile(Goal.Apply goal, List<Member> members, SiteMap sites) {
  static SourceFile read(Path file) {
    List<FileText> texts = new ArrayList<>(List.of(LocalMachine.readFile(FileText.MAIN, file)));
    Reading reading = Reading.of(file);
    reading
        .complaint("include-unreadable")
        .ifPresent(complaint -> {
          throw refusal(complaint);
        });
    Cluster cluster = reading.cluster;
    if (cluster == null || cluster.directors().isEmpty()) {
      throw reading
          .diagnostics()
          .filter(d -> d.severity() == Diagnostic.Severity.FATAL)
          .findFirst()
          .map(SourceFile::refusal)
          .orElseGet(() ->
              CommandException.failed(
                  file
                      + " has no cluster block, which names the directors for --all; 'sluice init' writes an example"));
    }
    texts.addAll(reading.includedTexts());
    FileText key =
        Files.isReadable(cluster.key()) ? LocalMachine.readFile("key", cluster.key()) : null;
    List<Member> members = RolloutPreview.members(cluster);
    return new SourceFile(
        new Goal.Apply(file.toString(), new FileSet(texts), reading.fileCounts(), key),
        members,
        SiteMap.of(members, RolloutPreview.sites(cluster)));
  }

  /** All its includes, if it has a cluster block and looks for some beside itself; else empty. */
  static Optional<List<FileText>> relativeIncludes(Path file) {
    try {
      // A pipe can be read only once, and a large file is slow to parse.
      if (!Files.isRegularFile(file)
          || !Files.readString(file, StandardCharsets.ISO_8859_1).contains("include")) {
        return Optional.empty();
      }
    } catch (IOException _) {
      return Optional.empty();
    }
    Reading reading = Reading.of(file);
    if (reading.cluster == null) {
      return Optional.empty();
    }
    reading
        .complaint("include-unreadable")
        .ifPresent(complaint -> {
          throw refusal(complaint);
        });
    List<FileText> texts = reading.includedTexts();
    return texts.stream().anyMatch(text -> !Path.of(text.name()).isAbsolute())
            || reading
                .complaint("include-no-match")
                .filter(missing -> !missing.message().contains("'/"))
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

  /** The file as each director reads it, by name. */
  private record Reading(Path file, @Nullable Cluster cluster, Map<String, LoadResult> results) {
    static Reading of(Path file) {
      LoadResult first = load(file, ".", "");
      Cluster cluster = first.configuration().cluster();
      return new Reading(
          file,
          cluster,
          cluster == null || cluster.directors().isEmpty()
              ? Map.of("", first)
              : cluster.names().stream()
                  .distinct()
                  .collect(Collectors.toMap(name -> name, name -> load(file, ".", name))));
    }

    /** Reads it as if it were in a subfolder. */
    private static LoadResult load(Path file, String folder, String director) {
      return new ConfigFile(file)
          .successor(file, file.toString(), file.resolveSibling(folder).resolve(file.getFileName()))
          .read(ConfigEnvironment.ofDirector(director));
    }

    Stream<Diagnostic> diagnostics() {
      return results.values().stream().flatMap(result -> result.diagnostics().stream());
    }

    Optional<Diagnostic> complaint(String code) {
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
      includes().forEach((name, path) -> texts.add(LocalMachine.readFile(name, path, folder)));
      return texts;
    }

    /**
     * A relative include keeps the dot of {@link #load}. One by {@code _PWD} looks absolute, but is
     * not found when the file moves.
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
