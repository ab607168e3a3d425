package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.SuppliedFile;
import dev.sluice.daemon.history.SuppliedFiles;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which scripts, certificates and other referenced files a rollout copies to which
 * director. Only files below the configuration's folder are considered.
 *
 * <p>A script or certificate goes to the directors that lack it. A file that exists may belong to
 * its director, and a secret should not travel unasked, so both need {@code --copy}.
 */
final class ReferencedFileDistribution {
  private final RolloutGoal.Apply goal;
  private final List<RolloutParticipant> all;
  private final RolloutSessionPool directors;
  private final RolloutBlockers blockers;
  private final Consumer<String> notes;
  private final Map<Member, List<SuppliedFile>> supplies = new HashMap<>();

  /** The director from which a file was read, if its daemon is confined. */
  private final IdentityHashMap<SuppliedFile, String> confinedSources = new IdentityHashMap<>();

  ReferencedFileDistribution(
      RolloutGoal.Apply goal,
      List<RolloutParticipant> all,
      RolloutSessionPool directors,
      RolloutBlockers blockers,
      Consumer<String> notes) {
    this.goal = goal;
    this.all = all;
    this.directors = directors;
    this.blockers = blockers;
    this.notes = notes;
  }

  /**
   * Sends the files, and returns the participants with their reports on the completed offer.
   *
   * @param requests the values of {@code --copy}
   */
  List<RolloutParticipant> supply(List<String> requests) {
    Set<String> names = new TreeSet<>();
    all.forEach(
        director -> director.preview().references().forEach(file -> names.add(file.name())));
    Set<String> requested = new HashSet<>();
    for (String request : requests) {
      Optional<String> name =
          names.stream().filter(candidate -> matches(request, candidate)).findFirst();
      name.ifPresentOrElse(
          requested::add,
          () ->
              blockers.refuseIfAny(
                  List.of(
                      "--copy "
                          + request
                          + ": the configuration names no such file below its folder; includes and the sync key need no --copy")));
    }

    names.forEach(name -> plan(name, requested.contains(name)));
    return all.stream().map(this::send).toList();
  }

  private boolean matches(String request, String name) {
    Path path = Path.of(request).normalize();
    Path file = goal.origin().file();
    return path.toString().equals(name)
        || (file != null
            && path.toAbsolutePath()
                .normalize()
                .equals(file.toAbsolutePath().resolveSibling(name).normalize()))
        || all.stream().anyMatch(director -> director.path(name).equals(path.toString()));
  }

  private void plan(String name, boolean requested) {
    List<RolloutParticipant> users =
        all.stream().filter(p -> p.preview().reference(name).isPresent()).toList();
    List<RolloutParticipant> lacking =
        users.stream().filter(p -> !p.preview().reference(name).orElseThrow().present()).toList();
    if (users.stream().anyMatch(p -> p.offered().effects().copied().contains(name))) {
      return; // A rollback restores this file.
    }
    if (!requested
        && (completeLastChange(name, users)
            || !users.stream()
                .allMatch(p -> p.preview().reference(name).orElseThrow().automatic()))) {
      return;
    }
    Optional<SuppliedFile> operators = readBesideMainFile(name, requested);
    if (!requested && lacking.isEmpty() && operators.isEmpty()) {
      return;
    }
    Map<RolloutParticipant, SuppliedFile> held = new LinkedHashMap<>();
    all.stream()
        .filter(p -> !lacking.contains(p))
        .forEach(p -> fetch(p, name).ifPresent(file -> held.put(p, file)));
    // The directors' version comes first, so that a new director does not differ from the others.
    Optional<SuppliedFile> source =
        requested || held.isEmpty() ? operators.or(() -> choose(held)) : choose(held);
    if (requested && source.isEmpty()) {
      blockers.refuseIfAny(
          List.of(
              "--copy "
                  + name
                  + ": "
                  + (held.isEmpty()
                      ? "no director has a readable file of this name"
                      : "the directors have different versions")),
          "put the file that you want beside " + goal.name());
    }
    if (!requested
        && operators.isPresent()
        && !held.isEmpty()
        && held.values().stream().noneMatch(file -> sameText(file, operators.get()))) {
      notes.accept(
          "warning: your "
              + name
              + " differs from the directors' file, and is not copied; to replace theirs, add --copy "
              + name);
    }
    if (requested) {
      source.ifPresent(file -> warnOfLostVersions(file, held));
    }
    source
        .filter(file -> requested || mayTravelUnasked(file))
        .ifPresent(file ->
            users.stream()
                .filter(p -> lacking.contains(p) || (requested && !isInstalled(file, held.get(p))))
                .forEach(p -> addSupply(p, file)));
  }

  private void addSupply(RolloutParticipant director, SuppliedFile file) {
    String source = confinedSources.get(file);
    if (source != null && !director.state().trust().confined()) {
      blockers.refuseUnlessForced(
          List.of(RolloutPreflight.untrusted(source, file.text().name(), director.name())),
          "read the file, and put it on " + director.name() + " yourself");
    }
    supplies.computeIfAbsent(director.member(), _ -> new ArrayList<>()).add(file);
  }

  /**
   * Gives a file that the last change has copied to the directors that missed that change, unless
   * they have a version of their own. Returns whether any director gets it.
   */
  private boolean completeLastChange(String name, List<RolloutParticipant> users) {
    long newest = all.stream().mapToLong(RolloutParticipant::lastNumber).max().orElse(0);
    for (RolloutParticipant source : users) {
      LastRollout last = source.state().last();
      LastRollout.Copy copy =
          last == null || last.number() != newest
              ? null
              : last.copies().stream().filter(c -> c.name().equals(name)).findAny().orElse(null);
      if (last == null || copy == null) {
        continue;
      }
      List<RolloutParticipant> behind =
          users.stream()
              .filter(p -> p.lastNumber() < newest && last.members().contains(p.member()))
              .filter(p ->
                  !p.preview().reference(name).orElseThrow().present()
                      || fetchVersion(p, name, copy.before()).isPresent())
              .toList();
      Optional<SuppliedFile> file =
          behind.isEmpty() ? Optional.empty() : fetchVersion(source, name, copy.after());
      if (file.isPresent()) {
        behind.forEach(p -> addSupply(p, file.get()));
        return true;
      }
    }
    return false;
  }

  private Optional<SuppliedFile> fetchVersion(
      RolloutParticipant director, String name, @Nullable String checksum) {
    return fetch(director, name).filter(file -> file.text().checksum().equals(checksum));
  }

  /** Warns if a requested copy would overwrite what somebody has done to the file last. */
  private void warnOfLostVersions(SuppliedFile file, Map<RolloutParticipant, SuppliedFile> held) {
    String name = file.text().name();
    String offered = file.text().checksum();
    boolean differ =
        held.values().stream().map(own -> own.text().checksum()).distinct().count() > 1;
    held.forEach((director, own) -> {
      String checksum = own.text().checksum();
      // After the last rollout or its rollback, the director has one of these two versions.
      List<String> recorded =
          Stream.ofNullable(director.state().last())
              .flatMap(record -> record.copies().stream())
              .filter(copy -> copy.name().equals(name))
              .flatMap(copy -> Stream.of(copy.after(), String.valueOf(copy.before())))
              .toList();
      boolean ownVersion = recorded.isEmpty() ? differ : !recorded.contains(checksum);
      if (!checksum.equals(offered) && (ownVersion || recorded.contains(offered))) {
        notes.accept(
            "warning: %s: --copy %s %s"
                .formatted(
                    director.name(),
                    name,
                    ownVersion
                        ? "replaces a version of that director's own; a rollback restores it"
                        : "undoes the last change of that file"));
      }
    });
  }

  /** Returns the version of the director that runs the command, or else the only version. */
  private Optional<SuppliedFile> choose(Map<RolloutParticipant, SuppliedFile> held) {
    String preferred = goal.origin().peer() != null ? goal.origin().peer() : goal.origin().local();
    return held.entrySet().stream()
        .filter(entry -> entry.getKey().name().equals(preferred))
        .map(Map.Entry::getValue)
        .findFirst()
        .or(() ->
            held.values().stream()
                .findFirst()
                .filter(one -> held.values().stream().allMatch(other -> sameText(one, other))));
  }

  private static boolean sameText(SuppliedFile one, SuppliedFile other) {
    return one.text().base64().equals(other.text().base64());
  }

  private static boolean isInstalled(SuppliedFile wanted, @Nullable SuppliedFile current) {
    return current != null
        && sameText(wanted, current)
        && wanted.permissions().equals(current.permissions());
  }

  /** A certificate's file may hold its key, and a compiled program may not suit another host. */
  private static boolean mayTravelUnasked(SuppliedFile file) {
    String text = new String(file.text().bytes(), StandardCharsets.ISO_8859_1);
    return !file.holdsPrivateKey() && !text.startsWith("\177ELF");
  }

  private Optional<SuppliedFile> readBesideMainFile(String name, boolean requested) {
    Path main = goal.origin().file();
    if (main == null) {
      return Optional.empty();
    }
    String path = main.toAbsolutePath().resolveSibling(name).normalize().toString();
    // The installed file is the local director's version, which its agent reads.
    if (all.stream()
        .anyMatch(p -> p.name().equals(goal.origin().local()) && p.path(name).equals(path))) {
      return Optional.empty();
    }
    Optional<SuppliedFile> file = SuppliedFiles.readOperators(main, name);
    if (requested && file.isEmpty() && Files.exists(Path.of(path))) {
      blockers.refuseIfAny(List.of(path + " is unreadable, larger than 16 MB, or another user's"));
    }
    return file;
  }

  private Optional<SuppliedFile> fetch(RolloutParticipant director, String name) {
    try {
      SuppliedFile file =
          directors.request(director.member(), new Step.ReadReferenced(name), SuppliedFile.class);
      if (director.state().trust().confined()) {
        confinedSources.put(file, director.name());
      }
      return Optional.of(file);
    } catch (CommandException _) {
      // This director is no source. If no director is, the missing file refuses the change.
      return Optional.empty();
    }
  }

  private RolloutParticipant send(RolloutParticipant director) {
    List<SuppliedFile> files = supplies.get(director.member());
    return files == null
        ? director
        : new RolloutParticipant(
            director.member(),
            director.state(),
            directors.request(director.member(), new Step.Supply(files), Step.Offered.class));
  }
}
