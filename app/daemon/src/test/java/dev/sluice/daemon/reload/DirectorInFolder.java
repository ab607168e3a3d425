package dev.sluice.daemon.reload;

import dev.sluice.api.Answer;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.FileText;
import dev.sluice.config.LoadResult;
import dev.sluice.daemon.history.AcceptedConfigStore;
import dev.sluice.daemon.history.ChangeNote;
import dev.sluice.daemon.history.CopiedFiles;
import dev.sluice.daemon.history.LocalChange;
import dev.sluice.daemon.history.LocalDirectorFiles;
import dev.sluice.daemon.history.LocalRollback;
import dev.sluice.daemon.history.StagedFiles;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.StartException;
import dev.sluice.vrrp.VrrpSnapshot;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The real reloader, store and commands on real files, with a daemon that forwards nothing. */
final class DirectorInFolder implements Reloader.Target, DaemonApi {
  final Path main;
  final RuntimeDir runtime;
  final AcceptedConfigStore store;
  final RollbackHandler http;
  Reloader reloader;
  private Reloader.ConfigSnapshot running;

  DirectorInFolder(Path folder) throws IOException {
    main = Files.createDirectories(folder.resolve("sluice/conf.d")).resolveSibling("sluice.conf");
    runtime = RuntimeDir.of(Files.createDirectory(folder.resolve("run")).toString(), Map.of());
    store = new AcceptedConfigStore(runtime);
    http = new RollbackHandler(this, runtime, main, this::generation);
  }

  static String service(int port, int weight, String line) {
    return """
    virtual_server 192.0.2.10 %d {
      lb_algo rr
      lb_kind DR
      protocol TCP
      real_server 192.0.2.21 %1$d {
        weight %d
        %s
      }
    }
    """
        .formatted(port, weight, line);
  }

  void start() throws StartException {
    RunOptions options = RunOptions.of(main, runtime);
    DaemonNamespace.Entered read = DaemonNamespace.enter(options);
    DaemonNamespace.Entered entered =
        RefusedFileFallback.choose(options, read.namespace(), read.configuration());
    running = new Reloader.ConfigSnapshot(entered.configuration(), KeyFileSnapshot.NONE, 1);
    reloader = new Reloader(options, entered.namespace(), this, _ -> {}, Runnable::run);
    if (entered.refusal() != null) {
      reloader.onStartedWithLastAccepted(entered.refusal());
    }
    reloader.onStarted(main, entered.configuration());
  }

  LocalDirectorFiles files() {
    return new LocalDirectorFiles(runtime, http);
  }

  ReloadAnswer reload(boolean force) {
    return http.request(new Request.Reload(force), ReloadAnswer.class);
  }

  ReloadAnswer rollback(@Nullable Long id, boolean dryRun) {
    return new LocalRollback(files(), "alice", false).run(id, _ -> !dryRun);
  }

  StagedFiles stage(String text) {
    var staged = StagedFiles.named(runtime, "/root/new.conf");
    staged.writeMain(text.getBytes(StandardCharsets.UTF_8));
    return staged;
  }

  ReloadAnswer apply(String text) {
    try (var staged = stage(text)) {
      var file = FileText.of(FileText.MAIN, text.getBytes(StandardCharsets.UTF_8), false);
      return new LocalChange(files(), staged.candidate(), List.of(file), List.of(), false)
          .install(new CopiedFiles(files()), ChangeNote.by("bob"));
    }
  }

  @Override
  public Answer handle(Request request, @Nullable String network) {
    return switch (request) {
      case Request.ListFiles _ -> reloader.listActiveFiles();
      case Request.Preview(var candidate, boolean force) ->
          reloader
              .rolloutPreview()
              .previewChange(candidate, force, null, new RecentClients(List.of()));
      case Request.Guarded(Request.Apply apply, _, _) ->
          Answer.of(reloader.dryRun(apply.candidate(), apply.force(), null));
      case Request.Guarded(Request.Rollback _, _, _) -> Answer.of(reloader.dryRunRollback());
      case Request.Apply(var candidate, int seconds, boolean force) ->
          Answer.of(
              reloader
                  .startTrial(candidate, Duration.ofSeconds(seconds), force, null)
                  .toResponse());
      case Request.Reload reload ->
          Answer.of(reloader.reload(reload.force(), null, reload.basis()).toResponse());
      case Request.Rollback _ -> Answer.of(reloader.rollback(null, "by a test").toResponse());
      default -> throw new AssertionError(request);
    };
  }

  @Override
  public Reloader.ConfigSnapshot running() {
    return running;
  }

  @Override
  public long generation() {
    return running.generation();
  }

  @Override
  public void apply(String name, LoadResult loaded, KeyFileSnapshot keyFiles, String changes) {
    running = new Reloader.ConfigSnapshot(loaded, keyFiles, generation() + 1);
  }

  @Override
  public @Nullable String awaitDrivers() {
    return null;
  }

  @Override
  public List<String> describeOverrides(boolean dropObsolete) {
    return List.of();
  }

  @Override
  public List<String> describeOverrides(LoadResult file) {
    return List.of();
  }

  @Override
  public List<String> describeFaults() {
    return List.of();
  }

  @Override
  public VrrpSnapshot vrrpSnapshot() {
    return VrrpSnapshot.empty();
  }
}
