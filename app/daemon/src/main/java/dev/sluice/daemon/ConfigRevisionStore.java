package dev.sluice.daemon;

import dev.sluice.api.ApiJson;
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
import dev.sluice.daemon.reload.ConfigTextDigest;
import dev.sluice.daemon.reload.RolloutPreview;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Stores this host's configuration revisions in {@code revision.json}, so that they survive a
 * restart. A rollout is one run of {@code apply --all}, which installs a configuration on all
 * directors of a cluster. A revision records which rollouts a director's files contain, and
 * directors compare revisions to find out whether one of them is outdated. After each start and
 * reload, this class also passes a digest of the installed files to the {@code Director}, the
 * component that makes the daemon's decisions.
 *
 * <p>{@link #start}, {@link #onFilesInstalled} and {@link #revise} block on the core thread, and
 * must be called on another thread. The file is written in the background.
 */
final class ConfigRevisionStore {
  /** How long to wait for the file to be written. */
  private static final long STORE_TIMEOUT_MILLIS = 1_000;

  private final StateFile store;
  private final DirectorLoop director;
  private final CoreThread core;

  /** Creates the store. The file is not read until {@link #start}. */
  ConfigRevisionStore(Path directory, DirectorLoop director, CoreThread core) {
    this.director = director;
    this.core = core;
    this.store =
        StateFile.persistent(
            directory.resolve("revision.json"),
            "configuration revisions",
            "rw-------",
            StateFileChecksum.JSON,
            StateFile.thread("storing the configuration's revision"));
  }

  /**
   * Restores the stored revisions, and reports the first configuration's files to the director.
   * Called before that configuration is applied.
   */
  void start(LoadResult files) {
    Optional<KnownRevisions> stored = store.load(json -> ApiJson.from(KnownRevisions.class, json));
    // Storing them at once ensures that the file is rewritten if somebody removes it.
    stored.ifPresent(this::store);
    sendToDirector(new DirectorInput.RevisionsRestored(stored.orElse(KnownRevisions.NONE)));
    onFilesInstalled(files);
  }

  /**
   * Reports to the director that these files are now the daemon's installed configuration. Reads
   * the files to compute their digests.
   */
  void onFilesInstalled(LoadResult files) {
    Cluster cluster = files.configuration().cluster();
    Cluster.Director self = cluster == null ? null : cluster.self();
    sendToDirector(
        cluster == null || self == null
            ? new DirectorInput.FilesInstalled(Revision.NONE.text(), null, List.of())
            : new DirectorInput.FilesInstalled(
                ConfigTextDigest.of(files.text().checksums()),
                new Member(self.name(), Addresses.text(self.address())),
                RolloutPreview.members(cluster)));
  }

  /**
   * Handles {@code Request.Revise}: assigns the revision of a rollout to the installed files, and
   * returns the known revisions.
   *
   * @param rollout the revision to assign, or null to only read the revisions
   */
  KnownRevisions revise(@Nullable Revision rollout) {
    if (rollout != null) {
      sendToDirector(new DirectorInput.RolledOut(rollout));
      store.await(STORE_TIMEOUT_MILLIS);
    }
    return core.callAndWait(CoreThread.CHANGE_TIMEOUT_MILLIS, director.view()::revisions);
  }

  private void sendToDirector(DirectorInput input) {
    core.runAndWait(CoreThread.CHANGE_TIMEOUT_MILLIS, () -> director.process(input));
  }

  /**
   * Starts to write the revisions to the file, and returns without waiting. Deletes the file if no
   * revision is known.
   */
  void store(KnownRevisions next) {
    store.save(next.equals(KnownRevisions.NONE) ? null : ApiJson.toJson(next));
  }

  /** Rewrites the file if the last write failed or the file was removed. Called once a second. */
  void tick() {
    store.restore();
  }

  /** Returns a problem while the file cannot be written. */
  List<Problem> problems() {
    return ProblemCode.STATE_NOT_STORED.ofEach(Subject.Kind.FILE, store.warnings());
  }
}
