package dev.sluice.rollout;

import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.daemon.history.ConfigEdit;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Tells a hand edit from a change that all directors got in another way than by a rollout, as from
 * Ansible. The directors' stored revisions show the last version of a file that they all had, and
 * only what a director has changed since then is its own edit.
 */
final class SharedAncestor {
  private final List<RolloutParticipant> all;
  private final RolloutSessionPool directors;
  private final Map<Member, List<StoredRevision>> histories = new HashMap<>();

  SharedAncestor(List<RolloutParticipant> all, RolloutSessionPool directors) {
    this.all = all.stream().filter(p -> !p.state().running().members().isEmpty()).toList();
    this.directors = directors;
  }

  /** Returns whether the offered files have all of the director's own edits of this file. */
  boolean isKept(FileSet offered, RolloutParticipant director, String name) {
    List<FileText> own = versions(director, name);
    // After a director has returned to an earlier version, the histories disagree on the ancestor.
    List<Optional<String>> ancestors =
        all.stream().map(p -> newestShared(p, name).map(FileText::checksum)).distinct().toList();
    Optional<FileText> ancestor = newestShared(director, name);
    FileSet files = offered.namedFor(Path.of(director.state().running().configFile()));
    return ancestors.size() == 1
        && ancestor.isPresent()
        && own.getFirst().checksum().equals(director.state().running().checksums().get(name))
        && files.find(name).isPresent()
        && ConfigEdit.missingFrom(
                files, new FileSet(List.of(ancestor.get())), new FileSet(List.of(own.getFirst())))
            .isEmpty();
  }

  private Optional<FileText> newestShared(RolloutParticipant director, String name) {
    return versions(director, name).stream()
        .filter(file ->
            all.stream()
                .allMatch(p ->
                    versions(p, name).stream()
                        .anyMatch(other -> other.base64().equals(file.base64()))))
        .findFirst();
  }

  private List<FileText> versions(RolloutParticipant director, String name) {
    return histories.computeIfAbsent(director.member(), directors::readHistory).stream()
        .flatMap(revision -> revision.files().find(name).stream())
        .toList();
  }
}
