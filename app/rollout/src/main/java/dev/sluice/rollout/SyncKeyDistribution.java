package dev.sluice.rollout;

import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Step;
import dev.sluice.sync.key.KeyFileVersion;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Plans how a rollout distributes the sync key, with which the directors authenticate each other
 * for connection sync. All directors must end with the same key file. Directors without a key
 * receive it, and during a key rotation the newest file replaces the older ones, wherever the
 * command runs.
 *
 * <p>{@link RolloutCoordinator} calls {@link #check} first, {@link #stepFor} before each director's
 * trial (its test run of the new files), and {@link #undo} after a failure, all on the command's
 * main thread.
 */
final class SyncKeyDistribution {
  private final List<RolloutParticipant> all;
  private final RolloutSessionPool directors;
  private final @Nullable FileText operatorKey;
  private final boolean rotates;

  /** The directors that have a key file, beginning with those that already use it. */
  private final List<RolloutParticipant> holders;

  /**
   * The key files fetched so far, by checksum. Opening a key file is slow by design, so only files
   * that differ are opened.
   */
  private final Map<String, FileText> files = new HashMap<>();

  private final Map<String, KeyFileVersion> versions = new HashMap<>();

  /** The names of the directors whose key file is to be replaced. */
  private final Set<String> outdated = new HashSet<>();

  /** The key file to distribute, or null if no director needs one. */
  private @Nullable FileText key;

  SyncKeyDistribution(
      List<RolloutParticipant> all, RolloutGoal goal, RolloutSessionPool directors) {
    this.all = List.copyOf(all);
    this.directors = directors;
    this.operatorKey = goal instanceof RolloutGoal.Apply apply ? apply.key() : null;
    this.rotates = !goal.rollsBack();
    this.holders =
        all.stream()
            .filter(p -> p.offered().key() != null)
            .sorted(Comparator.comparing(p -> !p.usesKey()))
            .toList();
  }

  /**
   * Chooses the key to distribute, and returns the participants with those marked whose key is to
   * be replaced. No director is changed.
   */
  List<RolloutParticipant> check(RolloutBlockers blockers) {
    boolean differ =
        Stream.concat(
                    Stream.ofNullable(operatorKey).map(FileText::checksum),
                    holders.stream().map(p -> p.offered().key()))
                .distinct()
                .count()
            > 1;
    if (differ) {
      key = newest().orElseGet(() -> file(holders.getFirst()));
      holders.forEach(holder -> compare(holder, blockers));
    }
    all.stream()
        .filter(p -> p.lacksKey() && key == null)
        .findFirst()
        .ifPresent(withoutKey -> {
          key = holders.isEmpty() ? operatorKey : file(holders.getFirst());
          if (key == null) {
            blockers.refuseIfAny(
                List.of(
                    "no director has the key; create it on one of them: sluice sync-key "
                        + withoutKey.preview().keyFile()));
          }
        });
    return all.stream().map(p -> outdated.contains(p.name()) ? p.withNewKey() : p).toList();
  }

  /** Returns the key file that can replace all key files in use, or empty if there is none. */
  private Optional<FileText> newest() {
    List<FileText> inUse =
        holders.stream()
            .filter(p -> p.usesKey() || !holders.getFirst().usesKey())
            .map(this::file)
            .toList();
    return Stream.concat(Stream.ofNullable(operatorKey), inUse.stream())
        .filter(one -> inUse.stream().allMatch(other -> version(one).canReplace(version(other))))
        .findFirst();
  }

  private void compare(RolloutParticipant director, RolloutBlockers blockers) {
    FileText wanted = Objects.requireNonNull(key);
    FileText current = file(director);
    boolean replaceable = version(wanted).canReplace(version(current));
    if (current.checksum().equals(wanted.checksum())
        || (replaceable && version(wanted).equals(version(current)))
        || (director.usesKey() && !rotates)) {
      return;
    }
    String location = director.name() + ": " + director.preview().keyFile();
    if (replaceable) {
      outdated.add(director.name());

    } else {
      List<String> reason =
          List.of(
              location
                  + " differs from the key of "
                  + holders.getFirst().name()
                  + ", so they could not share connections");
      if (director.usesKey()) {
        blockers.refuseUnlessForced(
            reason,
            "remove the file on each director that has the wrong key, and the right one will be"
                + " copied; 'sluice help sync-key' shows how to rotate it without a gap");
      } else {
        blockers.refuseIfAny(reason, "remove it there, and it will be copied");
      }
    }
  }

  /**
   * Warns if the change drops the old key while directors are left out. Such a director may have
   * only the old key, and {@link #check} then refuses to replace it.
   *
   * @return the step that lets these directors return, ending with "then ", or an empty text
   */
  String warnAboutDroppedKey(List<Member> leftOut, Consumer<String> notes) {
    RolloutParticipant changing =
        holders.stream()
            .filter(p ->
                outdated.contains(p.name())
                    || p.preview().changes().contains(p.preview().keyFile() + " has new contents"))
            .findFirst()
            .orElse(null);
    if (leftOut.isEmpty()
        || changing == null
        || version(key == null ? file(changing) : key).ids().size() != 1) {
      return "";
    }
    String path = changing.preview().keyFile();
    String names = leftOut.stream().map(Member::name).collect(Collectors.joining(", "));
    String copy =
        "copy the key there, if possible before sluice starts: on %s, run %s"
            .formatted(
                changing.name(),
                leftOut.stream()
                    .map(m -> m.address().contains(":") ? "[" + m.address() + "]" : m.address())
                    .map(host -> "'scp -p %s %s:%s'".formatted(path, host, path))
                    .collect(Collectors.joining(" and ")));
    notes.accept(
        "warning: the change drops the old sync key, and leaves out "
            + names
            + ". A director that returns with only the old key cannot connect to the others, and"
            + " breaks the connections if it takes a VIP; "
            + copy);
    return copy + "; then ";
  }

  /** Returns the step that gives a director the key, or empty if the director has it. */
  Optional<Step> stepFor(RolloutParticipant director) {
    if (key == null || !(director.lacksKey() || director.getsNewKey())) {
      return Optional.empty();
    }
    return Optional.of(director.lacksKey() ? new Step.WriteKey(key) : new Step.ReplaceKey(key));
  }

  /**
   * Restores a dropped key on all directors before failed trials are reverted, because a director
   * outside the cluster block may still need it. An added key is harmless and stays.
   *
   * @return a message for each director
   */
  List<String> undo() {
    FileText sent = key;
    List<String> notes = new ArrayList<>();
    Optional<FileText> both =
        holders.stream()
            .filter(p -> outdated.contains(p.name()))
            .map(this::file)
            .filter(old -> sent != null && version(old).ids().containsAll(version(sent).ids()))
            .findFirst();
    for (RolloutParticipant director : both.isEmpty() ? List.<RolloutParticipant>of() : holders) {
      try {
        var _ =
            directors.request(director.member(), new Step.ReplaceKey(both.get()), Step.Done.class);
        notes.add(director.name() + ": " + director.preview().keyFile() + " keeps both keys");
      } catch (CommandException e) {
        notes.add(String.valueOf(e.getMessage()));
      }
    }
    return notes;
  }

  private FileText file(RolloutParticipant of) {
    return files.computeIfAbsent(
        Objects.requireNonNull(of.offered().key()),
        _ -> directors.request(of.member(), Step.Plain.READ_KEY, FileText.class));
  }

  private KeyFileVersion version(FileText of) {
    return versions.computeIfAbsent(of.checksum(), _ -> KeyFileVersion.of(of.bytes()));
  }
}
