package dev.sluice.daemon.ipvs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsChange.Operation;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.daemon.DamagedFiles;
import dev.sluice.director.manual.IpvsadmServiceTable;
import dev.sluice.linux.state.StateFileChecksum;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rules made by ipvsadm outlive the daemon, but not a boot. */
class IpvsadmRuleStoreTest {
  @TempDir Path folder;

  private static final IpvsKey KEY = IpvsKey.of(IpvsKey.Kind.TCP, "192.0.2.1", 80);
  private static final IpvsService SERVICE = new IpvsService(KEY, "sh", 3, 60, 24, null, false);
  private static final IpvsServer SERVER =
      new IpvsServer("10.0.0.1", 80, IpvsServer.Method.TUNNEL, 5, 9, 7, IpvsServer.Tunnel.IPIP);

  private static IpvsadmServiceTable table() {
    IpvsadmServiceTable.ChangeResult service =
        IpvsadmServiceTable.empty()
            .apply(IpvsChange.ofService(Operation.ADD_SERVICE, SERVICE), _ -> false);
    return service
        .table()
        .apply(IpvsChange.ofServer(Operation.ADD_SERVER, KEY, SERVER), _ -> false)
        .table();
  }

  @Test
  void savedRulesAreRestored() {
    var timeouts = new IpvsChange.Timeouts(1, 2, 3);
    var daemon = new IpvsDaemon(IpvsDaemon.Role.BACKUP, "eth0", 7, 0, "224.0.0.81", 8848, 1);
    new IpvsadmRuleStore(folder, "7", "boot", Runnable::run)
        .save(table(), timeouts, List.of(daemon), List.of(), false);
    var kept = new IpvsadmRuleStore(folder, "7", "boot", Runnable::run).load();
    assertThat(kept).isNotNull();
    assertThat(IpvsadmServiceTable.of(Objects.requireNonNull(kept).rules()).rules())
        .isEqualTo(table().rules());
    assertThat(kept.timeouts()).isEqualTo(timeouts);
    assertThat(kept.daemons()).containsExactly(daemon);
  }

  @Test
  void aFlushForgetsTheServicesAndKeepsTheTimeouts() {
    var timeouts = new IpvsChange.Timeouts(1, 2, 3);
    new IpvsadmRuleStore(folder, "7", "boot", Runnable::run)
        .save(table(), timeouts, List.of(), List.of(), false);
    var left =
        Objects.requireNonNull(new IpvsadmRuleStore(folder, "7", "boot", Runnable::run).flush());
    assertThat(left.rules()).isEmpty();
    assertThat(left.timeouts()).isEqualTo(timeouts);
    assertThat(new IpvsadmRuleStore(folder, "7", "boot", Runnable::run).load()).isEqualTo(left);
  }

  @Test
  void aVersionWithoutSyncDaemonsMayHaveSavedIt() throws IOException {
    Files.writeString(folder.resolve("ipvs-7.json"), "{\"boot\":\"boot\",\"rules\":[]}");
    var kept = new IpvsadmRuleStore(folder, "7", "boot", Runnable::run).load();
    assertThat(Objects.requireNonNull(kept).daemons()).isNull();
  }

  /** As written before there was full NAT. */
  @Test
  void aVersionWithoutLocalAddressesMayHaveSavedIt() throws IOException {
    Path file = folder.resolve("ipvs-7.json");
    new IpvsadmRuleStore(folder, "7", "boot", Runnable::run)
        .save(table(), null, List.of(), List.of(), false);
    Files.writeString(
        file,
        StateFileChecksum.JSON
            .verify(Files.readString(file))
            .replace(",\"local_addresses\":null", ""));
    var old = new IpvsadmRuleStore(folder, "7", "boot", Runnable::run).load();
    assertThat(Objects.requireNonNull(old).rules()).isEqualTo(table().rules());
    var seen = IpvsChange.ofLocalAddress(Operation.ADD_LOCAL_ADDRESS, KEY, "10.0.0.201");
    IpvsadmServiceTable full = table().apply(seen, _ -> false).table();
    new IpvsadmRuleStore(folder, "7", "boot", Runnable::run)
        .save(full, null, List.of(), List.of(), false);
    var kept = new IpvsadmRuleStore(folder, "7", "boot", Runnable::run).load();
    assertThat(Objects.requireNonNull(kept).rules().getFirst().service().localAddressesOrEmpty())
        .containsExactly("10.0.0.201");
  }

  @Test
  void anotherBootAndAnotherNamespaceHaveNothing() {
    new IpvsadmRuleStore(folder, "7", "boot", Runnable::run)
        .save(table(), null, List.of(), List.of(), false);
    assertThat(new IpvsadmRuleStore(folder, "7", "later", Runnable::run).load()).isNull();
    assertThat(new IpvsadmRuleStore(folder, "8", "boot", Runnable::run).load()).isNull();
  }

  @Test
  void aCorruptFileDoesNotPreventStartup() throws IOException {
    Files.writeString(folder.resolve("ipvs-7.json"), "{\"boot\":");
    assertThat(new IpvsadmRuleStore(folder, "7", "boot", Runnable::run).load()).isNull();
  }

  @Test
  void aPipeInPlaceOfTheFileIsNotWaitedFor() throws Exception {
    Path pipe = folder.resolve("ipvs-7.json");
    assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor()).isZero();
    var store = new IpvsadmRuleStore(folder, "7", "boot", Runnable::run);
    assertTimeoutPreemptively(Duration.ofSeconds(30), () -> assertThat(store.load()).isNull());
  }

  @Test
  void anEmptyTableLeavesNoFile() {
    var store = new IpvsadmRuleStore(folder, "7", "boot", Runnable::run);
    store.save(table(), null, List.of(), List.of(), false);
    store.save(IpvsadmServiceTable.empty(), null, List.of(), List.of(), false);
    assertThat(folder).isEmptyDirectory();
  }

  /** Else a service that was deleted meanwhile would come back with the next daemon. */
  @Test
  void aFailedWriteIsRetried() throws IOException {
    Path place = folder.resolve("state");
    var store = new IpvsadmRuleStore(place, "7", "boot", Runnable::run);
    Files.writeString(place, "in the way");
    store.save(table(), null, List.of(), List.of(), false);
    store.tick();
    assertThat(place).isRegularFile();
    Files.delete(place);
    store.tick();
    assertThat(new IpvsadmRuleStore(place, "7", "boot", Runnable::run).load()).isNotNull();
  }

  /** The core thread never waits for the disk. */
  @Test
  void aHungDiskBlocksNoCaller() {
    Queue<Runnable> stuck = new ArrayDeque<>();
    var store = new IpvsadmRuleStore(folder, "7", "boot", stuck::add);
    store.save(table(), null, List.of(), List.of(), false);
    store.save(IpvsadmServiceTable.empty(), null, List.of(), List.of(), false);
    store.save(table(), new IpvsChange.Timeouts(1, 2, 3), List.of(), List.of(), false);
    store.await(1);
    assertThat(folder).isEmptyDirectory();
    stuck.remove().run();
    var kept = new IpvsadmRuleStore(folder, "7", "boot", Runnable::run).load();
    assertThat(Objects.requireNonNull(kept).timeouts()).as("the newest").isNotNull();
  }

  @Test
  void aServiceOfTheConfigurationIsChangedThere() {
    IpvsadmServiceTable.ChangeResult added =
        IpvsadmServiceTable.empty()
            .apply(IpvsChange.ofService(Operation.ADD_SERVICE, SERVICE), _ -> true);
    assertThat(added.outcome().result()).isEqualTo(IpvsOutcome.Result.EXISTS);
    IpvsadmServiceTable.ChangeResult server =
        IpvsadmServiceTable.empty()
            .apply(IpvsChange.ofServer(Operation.ADD_SERVER, KEY, SERVER), _ -> true);
    assertThat(server.outcome().detail()).contains("configuration");
    IpvsadmServiceTable.ChangeResult zero =
        IpvsadmServiceTable.empty().apply(IpvsChange.ofKey(Operation.ZERO, KEY), _ -> true);
    assertThat(zero.outcome().done()).isTrue();
  }

  @Test
  void aDamagedFileIsNeverMisread() throws Exception {
    var store = new IpvsadmRuleStore(folder, "7", "boot", Runnable::run);
    store.save(table(), null, List.of(), List.of(), false);
    DamagedFiles.areNeverMisread(
        folder.resolve("ipvs-7.json"), () -> Optional.ofNullable(store.load()), Optional.empty());
  }
}
