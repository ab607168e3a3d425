package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * {@code umask}, the files of reloads, and the flushes: sluice and the distribution's keepalived
 * run the same configuration on a kernel's IPVS, each alone in its network.
 */
@Tag("netns")
@Tag("ipvs")
@Tag("keepalived")
@Tag("rest")
@ExtendWith(InKernelWithIpvs.class)
class GlobalKeywordsBesideKeepalivedTest {
  private static final String CONFIGURED = "10.97.0.100:80";
  private static final String FOREIGN = "10.97.0.101:80";
  private static final String BY_HAND = "10.97.0.102:80";

  private static final String CONFIGURATION =
      """
      global_defs {
        script_user root
        umask 007
        lvs_flush
        lvs_flush_on_stop
        reload_file DIR/busy
        reload_time_file DIR/time
        startup_script "/usr/bin/touch DIR/made"
        lvs_notify_fifo DIR/fifo
      }
      virtual_server 10.97.0.100 80 {
        lb_algo rr
        lb_kind DR
        protocol TCP
        omega
        quorum_down "/usr/bin/touch DIR/quorum-down"
        real_server 10.97.0.11 80 {
          notify_down "/usr/bin/touch DIR/server-down"
        }
      }
      """;

  /** A daemon, and the folder of the files that its configuration names. */
  private record Side(LabDirector director, Path folder) {
    static Side of(Lab lab, String name, LabDirector.Program program) {
      LabHost host = lab.segment(name + "-lan").join(lab.host(name), "10.97.0.1/24");
      Path folder = lab.folder(name + "-files");
      LabDirector director =
          LabDirector.of(host, program, CONFIGURATION.replace("DIR", folder.toString()));
      return new Side(director.environment("TMPDIR", folder.toString()), folder);
    }

    String table() {
      return director.host().exec("ipvsadm", "-Sn");
    }

    boolean has(String file) {
      return Files.exists(folder.resolve(file));
    }

    void write(String file, String text) throws IOException {
      Files.move(Files.writeString(folder.resolve("next"), text), folder.resolve(file));
    }

    void await(String service) {
      director
          .host()
          .lab()
          .await(director + " to have " + service, () -> table().contains(service));
    }
  }

  @Test
  void bothDoTheSameButSluiceFlushesOnlyItsOwn(Lab lab) throws IOException {
    Requirements.tool("ipvsadm", "ipvsadm");
    Side ours = Side.of(lab, "ours", Requirements.sluice());
    Side theirs = Side.of(lab, "theirs", Requirements.keepalived());
    ours.director.options("--plane", "ipvs");
    theirs.director.options("--all");
    List<Side> both = List.of(ours, theirs);
    for (Side each : both) {
      each.director.host().exec("ipvsadm", "-A", "-t", FOREIGN);
      each.write("busy", "starting");
      each.director.start();
    }
    for (Side each : both) {
      each.await(CONFIGURED);
      lab.await(
          "the start to end", () -> !each.has("busy") && each.has("made") && each.has("fifo"));
      assertThat(mode(each.folder.resolve("made"))).isEqualTo("rw-rw----");
      assertThat(mode(each.folder.resolve("fifo"))).isEqualTo("rw-r-----");
      reloadsOnTime(lab, each);
    }
    assertThat(theirs.table()).doesNotContain(FOREIGN);
    assertThat(ours.table()).has(phrases(FOREIGN));
    masksDumpsAndNotItsOwnFiles(lab, ours, theirs);
    keepsThePlaneThatItAdopts(ours);

    theirs.director.host().exec("ipvsadm", "-A", "-t", FOREIGN);
    for (Side each : both) {
      var _ = each.director.process().terminate(Lab.AWAIT_TIMEOUT);
      lab.await("the script of the quorum", () -> each.has("quorum-down"));
      assertThat(each.has("server-down")).isFalse();
    }
    assertThat(theirs.table()).isBlank();
    assertThat(ours.table()).has(phrases(FOREIGN)).doesNotContain(CONFIGURED, BY_HAND);
  }

  /** A time that passes before the daemon has seen it is ignored, so it gets later ones. */
  private static void reloadsOnTime(Lab lab, Side side) throws IOException {
    String added = "virtual_server 10.97.0.103 80 {\nlb_algo rr\nlb_kind DR\nprotocol TCP\n";
    side.director.configure(
        CONFIGURATION.replace("DIR", side.folder.toString())
            + added
            + "real_server 10.97.0.11 80 {\n}\n}\n");
    side.write("busy", "reloading");
    var form = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss'Z'").withZone(ZoneOffset.UTC);
    for (int seconds = 2; side.has("busy"); seconds *= 2) {
      assertThat(seconds).as("the reload of " + side.director).isLessThan(100);
      Instant time = Instant.now().plusSeconds(seconds);
      Instant late = time.plusSeconds(2L + seconds);
      Files.deleteIfExists(side.folder.resolve("time"));
      side.write("time", form.format(time) + "\n");
      lab.await(
          "the time to come",
          () -> !side.has("busy") || (side.has("time") && Instant.now().isAfter(late)));
    }
    assertThat(side.has("time")).isFalse();
    side.await("10.97.0.103:80");
  }

  private static void masksDumpsAndNotItsOwnFiles(Lab lab, Side ours, Side theirs) {
    for (Side each : List.of(ours, theirs)) {
      Path dump = each.folder.resolve("keepalived_parent.data");
      each.director.process().signal("USR1");
      lab.await("a dump", () -> dump.toFile().length() > 0);
      assertThat(mode(dump)).isEqualTo("rw-rw----");
    }
    assertThat(read(Path.of("/proc/" + ours.director.process().pid() + "/status")))
        .doesNotContain("Umask:\t0007");
  }

  private static void keepsThePlaneThatItAdopts(Side ours) {
    assertThat(ours.director.runCommand("ipvsadm", "-A", "-t", BY_HAND).status()).isZero();
    ours.director.process().kill();
    ours.director.start();
    ours.director.process().awaitLog("restored 1 services", Lab.AWAIT_TIMEOUT);
    assertThat(ours.table()).has(phrases(CONFIGURED, BY_HAND));
  }

  private static String mode(Path file) {
    try {
      return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
