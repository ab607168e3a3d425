package dev.sluice.daemon;

import dev.sluice.api.Api;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Revision;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.daemon.reload.RolloutPreview;
import dev.sluice.daemon.reload.TextDigest;
import dev.sluice.director.port.Input;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.state.Checksum;
import dev.sluice.linux.state.StateFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Tells the director which files are installed, and stores its revisions for the next daemon. */
final class RevisionKeeper {
  /** The time that a disk has for a small file. */
  private static final long STORE_MILLIS = 1_000;

  private final StateFile store;
  private final DirectorLoop director;
  private final CoreThread core;

  /** Reads nothing until {@link #start}. */
  RevisionKeeper(Path directory, DirectorLoop director, CoreThread core) {
    this.director = director;
    this.core = core;
    this.store =
        StateFile.persistent(
            directory.resolve("revision.json"),
            "configuration revisions",
            "rw-------",
            Checksum.JSON,
            StateFile.thread());
  }

  /** Before the first files are applied; not on the core thread. */
  void start(LoadResult files) {
    Optional<KnownRevisions> stored = store.load(json -> Api.from(KnownRevisions.class, json));
    stored.ifPresent(this::store); // From now on it is written again if somebody removes it.
    give(new Input.RevisionsRestored(stored.orElse(KnownRevisions.NONE)));
    installed(files);
  }

  /** These are the daemon's own files from now on. It reads them, so not on the core thread. */
  void installed(LoadResult files) {
    Cluster cluster = files.configuration().cluster();
    Cluster.Director self = cluster == null ? null : cluster.self();
    give(
        cluster == null || self == null
            ? new Input.FilesInstalled(Revision.NONE.text(), null, List.of())
            : new Input.FilesInstalled(
                TextDigest.of(files.text().checksums()),
                new Member(self.name(), Addresses.text(self.address())),
                RolloutPreview.members(cluster)));
  }

  /** Answers {@code Request.Revise}; not on the core thread. */
  KnownRevisions revise(@Nullable Revision rollout) {
    if (rollout != null) {
      give(new Input.RolledOut(rollout));
      store.await(STORE_MILLIS);
    }
    return core.ask(CoreThread.CHANGE_MILLIS, director.view()::revisions);
  }

  private void give(Input fact) {
    core.run(CoreThread.CHANGE_MILLIS, () -> director.run(fact));
  }

  /** Begins to write the file. */
  void store(KnownRevisions next) {
    store.keep(next.equals(KnownRevisions.NONE) ? null : Api.toJson(next));
  }

  /** Writes what the disk has refused or lost; once a second. */
  void tick() {
    store.restore();
  }

  /** That the disk refuses the file. */
  List<Problem> problems() {
    return ProblemCode.STATE_NOT_STORED.ofEach(Subject.Kind.FILE, store.warnings());
  }
}
