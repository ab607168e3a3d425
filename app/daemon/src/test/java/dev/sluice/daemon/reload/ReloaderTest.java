package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.testing.ProblemLifecycle;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.StartException;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.PlaneException;
import dev.sluice.vrrp.VrrpSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which configuration runs after reloads, trials and their ends. */
class ReloaderTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  @TempDir Path folder;

  private final List<JournalEvent> journal = new ArrayList<>();
  private final Engine engine = new Engine();
  private Reloader reloader;
  private Path file;

  /** Takes every configuration, except with the weight 13. Its driver fails with the weight 14. */
  private static final class Engine implements Reloader.Target {
    private Reloader.ConfigSnapshot running =
        new Reloader.ConfigSnapshot(
            ConfigLoader.parse("none", "", ConfigEnvironment.ofThisHost()),
            KeyFileSnapshot.NONE,
            0);
    private boolean forgets;
    private int rollbacks;
    private boolean breaks;
    private boolean refusesAll;
    private List<String> lostAddresses = List.of();
    private @Nullable LoadResult lastEvaluated;

    @Override
    public LoadResult withPlaneDiagnostics(LoadResult candidate) {
      lastEvaluated = candidate;
      return candidate;
    }

    @Override
    public Reloader.ConfigSnapshot running() {
      if (breaks) {
        throw new IllegalStateException("a defect");
      }
      return running;
    }

    @Override
    public long generation() {
      return running.generation();
    }

    @Override
    public void apply(String name, LoadResult loaded, KeyFileSnapshot files, String changes) {
      running = new Reloader.ConfigSnapshot(loaded, files, running.generation() + 1);
      if (weight() == 13 || refusesAll) {
        throw new PlaneException("no room for it");
      }
    }

    @Override
    public void onRolledBack() {
      rollbacks++;
    }

    @Override
    public @Nullable String awaitDrivers() {
      return weight() == 14 ? "the driver has thrown" : null;
    }

    private int weight() {
      return running
          .loaded()
          .configuration()
          .virtualServers()
          .getFirst()
          .realServers()
          .getFirst()
          .weight();
    }

    @Override
    public List<String> describeOverrides(boolean forget) {
      forgets = forget;
      return List.of();
    }

    @Override
    public List<String> describeOverrides(LoadResult other) {
      return List.of("10.0.0.2:80 keeps weight 9");
    }

    @Override
    public List<String> describeLostServiceAddresses(LoadResult other) {
      return lostAddresses;
    }

    @Override
    public VrrpSnapshot vrrpSnapshot() {
      return VrrpSnapshot.empty();
    }

    @Override
    public List<String> describeFaults() {
      return List.of();
    }
  }

  private static String service(int weight) {
    return """
    virtual_server 10.0.0.1 80 {
      lb_algo rr
      lb_kind DR
      protocol TCP
      real_server 10.0.0.2 80 {
        weight %d
      }
    }
    """
        .formatted(weight);
  }

  @BeforeEach
  void startWithWeightOne() throws IOException {
    file = Files.writeString(folder.resolve("sluice.conf"), service(1));
    RunOptions options = RunOptions.of(file, RuntimeDir.of(folder.toString(), Map.of()));
    DaemonNamespace home;
    try {
      DaemonNamespace.Entered entered = DaemonNamespace.enter(options);
      home = entered.namespace();
      engine.running =
          new Reloader.ConfigSnapshot(
              Objects.requireNonNull(entered.configuration()), KeyFileSnapshot.NONE, 1);
    } catch (StartException e) {
      throw new AssertionError(e);
    }
    reloader = new Reloader(options, home, engine, journal::add, Runnable::run);
  }

  private Candidate candidate(String text) {
    try {
      Path _ = Files.writeString(folder.resolve("candidate-1"), text);
      return new Candidate("candidate-1", "/root/new.conf");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ReloadResult apply(int weight) {
    return reloader.startTrial(candidate(service(weight)), MINUTE, false, null);
  }

  @Test
  void aFileThatTakesTheAddressOfAKubernetesServiceNeedsForce() throws IOException {
    engine.lostAddresses = List.of("default/web would lose its address");
    Files.writeString(file, service(2));
    assertThat(reloader.reload(false, null, null).toResponse().toString())
        .contains("default/web would lose its address", "--force");
    assertThat(engine.weight()).isEqualTo(1);
    assertThat(reloader.reload(true, null, null)).isInstanceOf(ReloadResult.Applied.class);
  }

  @Test
  void aScriptThatAppearsAfterARefusedReloadIsEnabled() throws IOException {
    Path script = folder.resolve("up.sh");
    Files.writeString(file, service(2).replace("weight 2", "weight 2\n notify_up " + script));
    reloader.reload(true, null, null);
    assertThat(engine.running.loaded().scriptsNotRun()).isNotEmpty();
    Files.writeString(file, service(3) + "{");
    assertThat(reloader.reload(false, null, null)).isInstanceOf(ReloadResult.Refused.class);

    assertThat(Files.writeString(script, "#!/bin/sh\n").toFile().setExecutable(true)).isTrue();
    assertThat(reloader.enableAppearedScripts()).isInstanceOf(ReloadResult.Applied.class);
    assertThat(engine.running.loaded().scriptsNotRun()).isEmpty();
    assertThat(engine.weight()).isEqualTo(2);
    assertThat(reloader.problems()).as("the installed file is still refused").hasSize(1);
  }

  @Test
  void aScriptThatAppearsIsEnabledWithoutApplyingAnEdit() throws IOException {
    Path script = folder.resolve("up.sh");
    Files.writeString(file, service(2).replace("weight 2", "weight 2\n notify_up " + script));
    reloader.reload(true, null, null);
    Files.writeString(file, service(30));
    assertThat(Files.writeString(script, "#!/bin/sh\n").toFile().setExecutable(true)).isTrue();

    assertThat(reloader.enableAppearedScripts()).isInstanceOf(ReloadResult.Applied.class);
    assertThat(engine.running.loaded().scriptsNotRun()).isEmpty();
    assertThat(engine.weight()).isEqualTo(2);
  }

  @Test
  void aFileThatIsEditedDuringItsReloadIsNotStoredAsActive() throws IOException {
    reloader.reload(false, null, null);
    Files.writeString(file, service(2));
    reloader.onStarted(file, engine.running.loaded());
    assertThat(RuntimeDir.of(folder.toString(), Map.of()).runningFile()).hasContent(service(1));
  }

  @Test
  void aDriversExceptionFailsTheReloadAndRestoresWhatRanBefore() throws IOException {
    Path _ = Files.writeString(file, service(14));
    assertThat(reloader.reload(false, null, null))
        .isInstanceOfSatisfying(
            ReloadResult.Refused.class,
            refused -> assertThat(refused.reason().sentence()).isEqualTo("the driver has thrown"));
    assertThat(engine.weight()).isEqualTo(1);
  }

  @Test
  void thePlaneIsEvaluatedForAConfigurationThatReturns() {
    LoadResult first = engine.running.loaded();
    assertThat(apply(14)).isInstanceOf(ReloadResult.Refused.class);
    assertThat(engine.lastEvaluated).isSameAs(first);
    assertThat(apply(2)).isInstanceOf(ReloadResult.Applied.class);
    assertThat(reloader.rollback(null, "on request")).isInstanceOf(ReloadResult.Applied.class);
    assertThat(engine.lastEvaluated).isSameAs(first);
  }

  private static String signed(Path spareKey) {
    return """
    global_defs {
      dynamic_interfaces
    }
    vrrp_instance web {
      interface eth9
      virtual_router_id 51
      auth_hmac {
        key 1 an-ascii-key-of-thirty-two-bytes
        key 2 file:%s
        active_key 1
      }
      virtual_ipaddress {
        10.0.0.1
      }
    }
    """
        .formatted(spareKey);
  }

  @Test
  void anUnreadableVrrpKeyIsRefusedEvenIfItIsNotActive() throws IOException {
    Path key = folder.resolve("spare.key");
    Path _ = Files.writeString(file, service(2) + signed(key));
    assertThat(reloader.dryRun(null, true, null).reason())
        .contains("vrrp_instance web", "key 2", "there is no file " + key);
    assertThat(reloader.reload(true, null, null)).isInstanceOf(ReloadResult.Refused.class);
    assertThat(engine.weight()).isEqualTo(1);

    Path _ = Files.writeString(key, "k".repeat(32));
    assertThat(reloader.reload(true, null, null)).isInstanceOf(ReloadResult.Applied.class);
  }

  @Test
  void aMistypedPathOfTheSyncKeyIsRefused() throws IOException {
    Path key = Files.writeString(folder.resolve("sync.key"), "a key");
    String sync = "connection_sync {\n key %s\n peer 192.0.2.2\n}\n";
    Path _ = Files.writeString(file, service(1) + sync.formatted(key));
    assertThat(reloader.reload(true, null, null)).isInstanceOf(ReloadResult.Applied.class);

    Path _ = Files.writeString(file, service(2) + sync.formatted(key + "x"));
    assertThat(reloader.dryRun(null, false, null).reason()).contains(key + "x cannot be read");
    assertThat(reloader.reload(false, null, null)).isInstanceOf(ReloadResult.Refused.class);
    assertThat(reloader.reload(true, null, null)).isInstanceOf(ReloadResult.Applied.class);
  }

  @Test
  void aRollbackKeepsTheVrrpKeysWhoseFileHasGone() throws IOException {
    Path key = Files.writeString(folder.resolve("spare.key"), "k".repeat(32));
    Path _ = Files.writeString(file, service(2) + signed(key));
    assertThat(reloader.reload(true, null, null)).isInstanceOf(ReloadResult.Applied.class);
    KeyFileSnapshot before = engine.running.keys();
    assertThat(reloader.startTrial(candidate(service(3)), MINUTE, true, null))
        .isInstanceOf(ReloadResult.Applied.class);
    Files.delete(key);
    assertThat(reloader.rollback(null, "")).isInstanceOf(ReloadResult.Applied.class);
    assertThat(engine.running.keys()).isSameAs(before);
  }

  @Test
  void aTrialEndsWithWhatRanBefore() throws IOException {
    assertThat(apply(2)).isInstanceOf(ReloadResult.Applied.class);
    assertThat(engine.weight()).isEqualTo(2);
    assertThat(engine.forgets).as("overrides of what the trial lacks").isFalse();
    var trial = ProblemLifecycle.raised(ProblemCode.CONFIG_ON_TRIAL, reloader::problems);
    assertThat(trial.problem().summary()).startsWith("/root/new.conf is on trial until 2");
    // The file has changed meanwhile, and nobody has asked for that.
    Path _ = Files.writeString(file, service(7));

    assertThat(reloader.rollback(2L, "and was not confirmed"))
        .isInstanceOf(ReloadResult.Applied.class);
    assertThat(engine.weight()).isEqualTo(1);
    trial.assertEnded();
    assertThat(reloader.rollback(null, "")).isEqualTo(new ReloadResult.NoTrial(3));
  }

  @Test
  void aReloadKeepsTheFileAndEndsTheTrial() throws IOException {
    ReloadResult _ = apply(2);
    Path _ = Files.writeString(file, service(2));
    assertThat(reloader.reload(false, null, null)).isInstanceOf(ReloadResult.Applied.class);
    assertThat(engine.forgets).isTrue();
    assertThat(reloader.rollback(2L, "time is up")).isEqualTo(new ReloadResult.NoTrial(3));
    assertThat(engine.weight()).isEqualTo(2);
  }

  @Test
  void aRefusedReloadLeavesTheTrialAsItIs() throws IOException {
    ReloadResult _ = apply(2);
    Path _ = Files.writeString(file, "virtual_server 10.0.0.1 80 {\n");
    assertThat(reloader.reload(false, null, null)).isInstanceOf(ReloadResult.Refused.class);
    assertThat(reloader.problems().getFirst().summary()).contains("on trial");
    ReloadResult _ = reloader.rollback(2L, "time is up");
    assertThat(engine.weight()).isEqualTo(1);
    var refused = ProblemLifecycle.raised(ProblemCode.CONFIG_REFUSED, reloader::problems);
    assertThat(refused.problem().summary()).contains("was refused at");
    Path _ = Files.writeString(file, service(1));
    ReloadResult _ = reloader.reload(false, null, null);
    refused.assertEnded();
  }

  @Test
  void aSecondTrialGoesBackToWhatRanBeforeTheFirst() {
    ReloadResult _ = apply(2);
    ReloadResult _ = apply(3);
    assertThat(reloader.rollback(2L, "the time of the first"))
        .isInstanceOf(ReloadResult.NoTrial.class);
    assertThat(engine.weight()).isEqualTo(3);
    ReloadResult _ = reloader.rollback(3L, "the time of the second");
    assertThat(engine.weight()).isEqualTo(1);
  }

  @Test
  void onlyARollbackIsReportedAsOne() {
    ReloadResult _ = reloader.reload(false, null, null);
    assertThat(engine.rollbacks).isZero();

    var previous = new Candidate(candidate(service(2)).content(), Candidate.PREVIOUS);
    assertThat(reloader.startTrial(previous, MINUTE, false, null))
        .isInstanceOf(ReloadResult.Applied.class);
    assertThat(engine.rollbacks).isEqualTo(1);
  }

  @Test
  void aChangeThatTheHostRefusesIsRolledBackAtOnce() {
    assertThat(apply(13))
        .isEqualTo(new ReloadResult.Refused("/root/new.conf", 3, Diagnosis.of("no room for it")));
    assertThat(engine.weight()).isEqualTo(1);
    assertThat(reloader.problems()).isEmpty();
  }

  @Test
  void aReloadThatTheHostRefusesRestoresThePreviousConfiguration() throws IOException {
    Path _ = Files.writeString(file, service(13));
    assertThat(reloader.reload(false, null, null))
        .isEqualTo(new ReloadResult.Refused(file.toString(), 3, Diagnosis.of("no room for it")));
    assertThat(engine.weight()).isEqualTo(1);
  }

  @Test
  void keyFilesThatCannotBeReadInTimeRefuseAReload() {
    var disk = new CompletableFuture<KeyFileSnapshot>();
    KeyFileSnapshot hung = KeyFileSnapshot.within(Duration.ofMillis(10), disk::join);
    disk.complete(KeyFileSnapshot.NONE);
    assertThat(hung.refusal(false).sentence()).contains("could not be read within");
  }

  @Test
  void aReloadThatSucceedsInPartEndsTheTrial() throws IOException {
    ReloadResult _ = apply(2);
    engine.refusesAll = true;
    Path _ = Files.writeString(file, service(13));
    assertThat(reloader.reload(false, null, null)).isInstanceOf(ReloadResult.PartlyApplied.class);
    assertThat(reloader.problems().getFirst().summary())
        .startsWith(file + " could only be applied in part");
    assertThat(reloader.rollback(2L, "time is up")).isInstanceOf(ReloadResult.NoTrial.class);
  }

  @Test
  void aDefectBeforeAnythingHappenedChangesNothing() {
    engine.breaks = true;
    assertThat(reloader.reload(false, null, null)).isInstanceOf(ReloadResult.Refused.class);
  }

  @Test
  void withoutAFileThereIsNothingToReadAndNoConfiguration() {
    engine.breaks = true;
    reloader =
        new Reloader(
            RunOptions.of(null, RuntimeDir.of(folder.toString(), Map.of())),
            new DaemonNamespace(null, null),
            engine,
            journal::add,
            Runnable::run);
    assertThat(reloader.reload(false, null, null)).isEqualTo(new ReloadResult.NoFile(1));
    assertThat(apply(2)).isEqualTo(new ReloadResult.NoFile(1));
    assertThat(reloader.rollback(null, "")).isEqualTo(new ReloadResult.NoTrial(1));
    assertThat(reloader.diff(null).refused()).contains("without a file");
  }

  @Test
  void whatRanBeforeIsKeptAsItWas() throws IOException {
    Path running = folder.resolve("state/running.conf");
    Path previous = folder.resolve("state/previous.conf");
    reloader.onStarted(file, engine.running.loaded());
    assertThat(running).hasContent(service(1));
    assertThat(previous).doesNotExist();

    // Edited in place, as most files are.
    Path _ = Files.writeString(file, service(2));
    ReloadResult _ = reloader.reload(false, null, null);
    ReloadResult _ = reloader.reload(false, null, null);
    assertThat(running).hasContent(service(2));
    assertThat(previous).hasContent(service(1));

    ReloadResult _ = apply(3);
    Path _ = Files.writeString(file, "virtual_server 10.0.0.1 80 {\n");
    ReloadResult _ = reloader.reload(false, null, null);
    assertThat(running).as("neither on trial nor refused").hasContent(service(2));

    // Rather none than an older one.
    Files.delete(running);
    Path _ = Files.writeString(file, service(4));
    ReloadResult _ = reloader.reload(false, null, null);
    assertThat(running).hasContent(service(4));
    assertThat(previous).doesNotExist();
  }

  @Test
  void aRemedyNamesTheCommandThatWasGiven() throws IOException {
    assertThat(reloader.startTrial(candidate(""), MINUTE, false, null))
        .isInstanceOfSatisfying(
            ReloadResult.Refused.class,
            r -> assertThat(r.reason().sentence()).contains("'sluice apply --force'"));
    assertThat(reloader.diff(candidate("")).refused()).contains("'sluice apply --force'");
    Path _ = Files.writeString(file, "");
    assertThat(reloader.diff(null).refused()).contains("'sluice reload --force'");
  }

  @Test
  void aFaultyFileChangesNothing() {
    assertThat(
            reloader.startTrial(
                candidate(service(2) + "virtual_server 10.0.0.3 80 {\n"), MINUTE, false, null))
        .isInstanceOfSatisfying(
            ReloadResult.Refused.class,
            r -> assertThat(r.reason().sentence()).startsWith("/root/new.conf:"));
    assertThat(engine.running.generation()).isEqualTo(1);
    assertThat(journal).hasSize(1);
  }

  @Test
  void aDifferenceChangesNothing() throws IOException {
    assertThat(reloader.diff(candidate(service(5))))
        .satisfies(d -> {
          assertThat(d.configFile()).isEqualTo("/root/new.conf");
          assertThat(d.changes())
              .containsExactly(
                  "virtual_server 10.0.0.1:80/tcp changed (real_server 10.0.0.2:80 weight 5 instead of 1)");
          assertThat(d.overridden()).containsExactly("10.0.0.2:80 keeps weight 9");
        });
    assertThat(reloader.diff(null).changes()).isEmpty();
    Path _ = Files.writeString(file, "");
    assertThat(reloader.diff(null).refused())
        .contains("everything that is running would be removed");
    assertThat(engine.running.generation()).isEqualTo(1);
  }

  @Test
  void aCandidateMayBringItsOwnIncludes() throws IOException {
    Path _ = Files.writeString(folder.resolve("web.conf"), service(1));
    Candidate candidate = candidate("include web.conf\n");
    assertThat(reloader.diff(candidate).changes()).isEmpty();
    Path root = candidate.includes(RuntimeDir.of(folder.toString(), Map.of()));
    Path beside = Files.createDirectories(Path.of(root.toString(), folder.toString()));
    Path _ = Files.writeString(beside.resolve("web.conf"), service(5));
    assertThat(reloader.diff(candidate).changes().getFirst()).contains("weight 5 instead");
  }

  @Test
  void includesAreResolvedRelativeToTheActiveFile() throws IOException {
    Path _ = Files.writeString(folder.resolve("more.inc"), service(4));
    assertThat(reloader.startTrial(candidate("include more.inc\n"), MINUTE, false, null))
        .isInstanceOf(ReloadResult.Applied.class);
    assertThat(engine.weight()).isEqualTo(4);
  }
}
