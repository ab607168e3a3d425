package dev.sluice.plane.ipvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.state.DamagedStateFiles;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a successor learns of a killed daemon's entries. */
class OwnedIpvsEntriesTest {
  private static final VirtualServer.Key WEB =
      new VirtualServer.Key(InetAddress.ofLiteral("2001:db8::1"), 80, Protocol.TCP);
  private static final VirtualServer.Key MARK = VirtualServer.Key.ofMark(0xffff_ffffL, 4);

  private static RealKey server(int port) {
    return new RealKey(InetAddress.ofLiteral("10.2.0.11"), port);
  }

  @Test
  void theLastWordCountsAndTheFileStaysSmall(@TempDir Path run) throws IOException {
    OwnedIpvsEntries own = OwnedIpvsEntries.load(run);
    own.set(MARK, List.of());
    for (int port = 1; port <= 2500; port++) {
      own.set(WEB, List.of(server(port)));
      own.write();
    }
    assertThat(OwnedIpvsEntries.load(run).services()).containsExactlyInAnyOrder(WEB, MARK);
    own.remove(MARK);
    own.write();
    assertThat(OwnedIpvsEntries.load(run).services()).containsExactly(WEB);
    assertThat(OwnedIpvsEntries.load(run).servers(WEB)).containsExactly(server(2500));
    assertThat(Files.readAllLines(run.resolve("kernel-entries"))).hasSizeLessThan(1100);
  }

  @Test
  void brokenAndUnfinishedLinesCountForNothing(@TempDir Path run) throws IOException {
    OwnedIpvsEntries own = OwnedIpvsEntries.load(run);
    own.set(WEB, List.of(server(80)));
    own.write();
    Files.writeString(
        run.resolve("kernel-entries"),
        "service TCP zz\n\ntimeouts -1 0 0\nservice TCP 20010db8000000000000000000000001 80 0",
        StandardOpenOption.APPEND);
    assertThat(OwnedIpvsEntries.load(run).servers(WEB)).containsExactly(server(80));
  }

  @Test
  void aFileOfAnotherBootOwnsNothing(@TempDir Path run) throws IOException {
    Files.writeString(
        run.resolve("kernel-entries"),
        "sluice kernel-entries 1 another-boot 1\nservice TCP 0a000001 80 0\n");
    assertThat(OwnedIpvsEntries.load(run).isEmpty()).isTrue();
    assertThat(new IpvsPlaneFactory(run).hasLeftoverPlane()).isFalse();
  }

  @Test
  void aFailedWriteIsNamedAndMadeUpFor(@TempDir Path parent) throws IOException {
    Path run = parent.resolve("run");
    OwnedIpvsEntries own = OwnedIpvsEntries.load(run);
    own.set(WEB, List.of(server(80)));
    own.write();
    assertThat(own.fault().orElseThrow().diagnosis().fact()).contains("cannot write " + run);
    Files.createDirectory(run);
    own.write();
    assertThat(own.fault()).isEmpty();
    assertThat(OwnedIpvsEntries.load(run).servers(WEB)).containsExactly(server(80));
  }

  /** Cut behind a whole line, it would claim a service that we have given up. */
  @Test
  void aDamagedFileIsNeverMisread(@TempDir Path run) throws IOException {
    OwnedIpvsEntries own = OwnedIpvsEntries.load(run);
    own.set(WEB, List.of(server(80)));
    own.write();
    own.remove(WEB);
    own.set(MARK, List.of(server(8080)));
    own.write();
    assertThat(OwnedIpvsEntries.load(run).services()).containsExactly(MARK);
    Path file = run.resolve("kernel-entries");
    byte[] whole = Files.readAllBytes(file);
    for (int at = 0; at < whole.length; at++) {
      byte[] changed = whole.clone();
      changed[at] ^= 1;
      for (byte[] damaged : List.of(Arrays.copyOf(whole, at), changed)) {
        Files.write(file, damaged);
        assertThat(OwnedIpvsEntries.load(run).isEmpty()).as("at %d", at).isTrue();
        assertThat(DamagedStateFiles.warnings(run)).as("at %d", at).hasSize(1);
        Files.delete(run.resolve("kernel-entries.damaged"));
      }
    }
  }

  @Test
  void theFileOfAnOlderVersionIsRead(@TempDir Path run) throws IOException {
    OwnedIpvsEntries own = OwnedIpvsEntries.load(run);
    own.set(WEB, List.of(server(80)));
    own.write();
    Path file = run.resolve("kernel-entries");
    Files.write(file, Files.readAllLines(file).stream().filter(l -> !l.contains("=")).toList());
    assertThat(OwnedIpvsEntries.load(run).servers(WEB)).containsExactly(server(80));
  }
}
