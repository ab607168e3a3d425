package dev.sluice.cli.rollout;

import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
import dev.sluice.sync.key.KeyVersion;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * All directors end with the same sync key. It goes to those that have none, and in a rotation the
 * newest file replaces the older ones, wherever the command runs.
 */
final class KeyPlan {
  private final List<Participant> all;
  private final Directors directors;
  private final @Nullable FileText own;
  private final boolean rotates;

  /** Those that have the file, first those that use it already. */
  private final List<Participant> holders;

  /** By checksum. Opening a key file is slow on purpose, so only differing ones are opened. */
  private final Map<String, FileText> files = new HashMap<>();

  private final Map<String, KeyVersion> versions = new HashMap<>();
  private final Set<String> outdated = new HashSet<>();
  private @Nullable FileText key;

  KeyPlan(List<Participant> all, Goal goal, Directors directors) {
    this.all = List.copyOf(all);
    this.directors = directors;
    this.own = goal instanceof Goal.Apply apply ? apply.key() : null;
    this.rotates = goal instanceof Goal.Apply;
    this.holders =
        all.stream()
            .filter(p -> p.offered().key() != null)
            .sorted(Comparator.comparing(p -> !p.usesKey()))
            .toList();
  }

  /** Decides who gets which key, and returns the directors with that decision. Changes nothing. */
  List<Participant> check(Objections objections) {
    boolean differ =
        Stream.concat(
                    Stream.ofNullable(own).map(FileText::checksum),
                    holders.stream().map(p -> p.offered().key()))
                .distinct()
                .count()
            > 1;
    if (differ) {
      key = newest().orElseGet(() -> file(holders.getFirst()));
      holders.forEach(holder -> compare(holder, objections));
    }
    all.stream()
        .filter(p -> p.lacksKey() && key == null)
        .findFirst()
        .ifPresent(needy -> {
          key = holders.isEmpty() ? own : file(holders.getFirst());
          if (key == null) {
            objections.refuseIfAny(
                List.of(
                    "no director has the key; create it on one of them: sluice sync-key "
                        + needy.preview().keyFile()));
          }
        });
    return all.stream().map(p -> outdated.contains(p.name()) ? p.withNewKey() : p).toList();
  }

  /** The file that can replace all those in use. */
  private Optional<FileText> newest() {
    List<FileText> inUse =
        holders.stream()
            .filter(p -> p.usesKey() || !holders.getFirst().usesKey())
            .map(this::file)
            .toList();
    return Stream.concat(Stream.ofNullable(own), inUse.stream())
        .filter(one -> inUse.stream().allMatch(other -> version(one).continues(version(other))))
        .findFirst();
  }

  private void compare(Participant director, Objections objections) {
    FileText wanted = Objects.requireNonNull(key);
    FileText has = file(director);
    boolean continues = version(wanted).continues(version(has));
    if (has.checksum().equals(wanted.checksum())
        || (continues && version(wanted).equals(version(has)))
        || (director.usesKey() && !rotates)) {
      return;
    }
    String place = director.name() + ": " + director.preview().keyFile();
    if (continues && director.preview().links() != null) {
      outdated.add(director.name());
    } else if (continues) {
      objections.refuseUnlessForced(
          List.of(place + " is outdated, and its sluice is too old to be sent a new key"),
          "copy the new file there with 'scp -p', and repeat the command");
    } else {
      List<String> reason =
          List.of(
              place
                  + " differs from the key of "
                  + holders.getFirst().name()
                  + ", so they could not share connections");
      if (director.usesKey()) {
        objections.refuseUnlessForced(
            reason,
            "remove the file on each director that has the wrong key, and the right one will be"
                + " copied; 'sluice help sync-key' shows how to rotate it without a gap");
      } else {
        objections.refuseIfAny(reason, "remove it there, and it will be copied");
      }
    }
  }

  /** What gives a director the key; empty: it has it. */
  Optional<Step> stepFor(Participant director) {
    if (key == null || !(director.lacksKey() || director.getsNewKey())) {
      return Optional.empty();
    }
    return Optional.of(director.lacksKey() ? new Step.WriteKey(key) : new Step.ReplaceKey(key));
  }

  /**
   * Before failed trials end, gives all directors a dropped key back: one outside the block may
   * still need it. An added key harms nobody, and stays.
   *
   * @return a sentence for each director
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
    for (Participant director : both.isEmpty() ? List.<Participant>of() : holders) {
      try {
        if (directors
            .askIfKnown(director.member(), new Step.ReplaceKey(both.get()), Step.Done.class)
            .isPresent()) {
          notes.add(director.name() + ": " + director.preview().keyFile() + " keeps both keys");
        }
      } catch (CommandException e) {
        notes.add(String.valueOf(e.getMessage()));
      }
    }
    return notes;
  }

  private FileText file(Participant of) {
    return files.computeIfAbsent(
        Objects.requireNonNull(of.offered().key()),
        _ -> directors.ask(of.member(), Step.Plain.READ_KEY, FileText.class));
  }

  private KeyVersion version(FileText of) {
    return versions.computeIfAbsent(of.checksum(), _ -> KeyVersion.of(of.bytes()));
  }
}
