package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A reader of a notify pipe dies, and its successor has to know how things stand. */
@Tag("netns")
@ExtendWith(LabExtension.class)
@Tag("rest")
class PipeReaderTest {

  private static final String CONFIGURATION =
      """
      global_defs {
        enable_script_security
        script_user root
        vrrp_notify_fifo %1$s/fifo
        %2$s
      }
      vrrp_sync_group G {
        group {
          A
          B
        }
      }
      vrrp_instance A {
        interface eth0
        virtual_router_id 1
        version 3
        advert_int 0.3
        virtual_ipaddress {
          10.90.0.101/24
        }
      }
      vrrp_instance B {
        interface eth0
        virtual_router_id 2
        version 3
        advert_int 0.3
        virtual_ipaddress {
          10.90.0.102/24
        }
      }
      """;

  private static final List<String> STATES =
      List.of("INSTANCE \"A\" MASTER 100", "INSTANCE \"B\" MASTER 100", "GROUP \"G\" MASTER 0");

  /** Holds the pipe open, and writes down its process id and each line. */
  private static String script(Path log) {
    return """
    #!/bin/sh
    exec 3<>"$1"
    echo "$$ starts" >> %1$s
    while read -r line <&3; do echo "$$ $line" >> %1$s; done
    """
        .formatted(log);
  }

  private static List<String> lines(Path log) {
    try {
      return Files.exists(log) ? Files.readAllLines(log) : List.of();
    } catch (IOException e) {
      return List.of();
    }
  }

  /** The lines that one reader has read. */
  private static List<String> heard(Path log, long reader) {
    String head = reader + " ";
    return lines(log).stream()
        .filter(line -> line.startsWith(head))
        .map(line -> line.substring(head.length()))
        .toList();
  }

  private static Path reader(Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("reader"), script(folder.resolve("log")));
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  /** The reader that came last, and has heard of both instances and the group. */
  private static long informed(Path log, int count, LabDirector director) {
    Await.until(
        "reader " + count + " to know the group",
        Lab.AWAIT_TIMEOUT,
        () -> {
          List<String> starts = lines(log).stream().filter(l -> l.endsWith(" starts")).toList();
          return starts.size() == count
              && heard(log, number(starts.getLast())).contains(STATES.getLast());
        },
        () -> lines(log) + director.process().log());
    return number(lines(log).stream().filter(line -> line.endsWith(" starts")).toList().getLast());
  }

  private static long number(String line) {
    return Long.parseLong(line.substring(0, line.indexOf(' ')));
  }

  @Test
  void aRestartedScriptReceivesAllStatesOnce(Lab lab) throws IOException {
    Path folder = lab.folder("pipe");
    Path log = folder.resolve("log");
    LabHost host = lab.segment("lan").join(lab.host("one"), "10.90.0.1/24");
    String script = "vrrp_notify_fifo_script " + reader(folder);
    LabDirector director =
        LabDirector.of(host, Requirements.sluice(), CONFIGURATION.formatted(folder, script))
            .start();
    long first = informed(log, 1, director);
    ProcessHandle.of(first).orElseThrow().destroyForcibly();
    long second = informed(log, 2, director);
    director.process().signal("TERM");
    Await.until(
        "the end",
        Lab.AWAIT_TIMEOUT,
        () -> heard(log, second).contains("GROUP \"G\" STOP 0"),
        director.process()::log);
    List<String> heard = heard(log, second);
    assertThat(heard.subList(0, 4))
        .containsExactly("starts", STATES.get(0), STATES.get(1), STATES.get(2));
    assertThat(heard.subList(4, heard.size())).hasSize(3).allMatch(line -> line.contains("STOP"));
  }

  @Test
  void anExternalReaderReceivesAllStatesOnce(Lab lab) throws IOException {
    Path folder = lab.folder("pipe");
    Path log = folder.resolve("log");
    LabHost host = lab.segment("lan").join(lab.host("one"), "10.90.0.1/24");
    String reader = reader(folder).toString();
    String fifo = folder.resolve("fifo").toString();
    LabDirector director =
        LabDirector.of(host, Requirements.sluice(), CONFIGURATION.formatted(folder, "")).start();
    Await.until(
        "the pipe", Lab.AWAIT_TIMEOUT, () -> Files.exists(Path.of(fifo)), director.process()::log);
    host.start("reader", List.of(reader, fifo));
    long first = informed(log, 1, director);
    assertThat(heard(log, first)).contains("GROUP \"G\" BACKUP 0");
    ProcessHandle.of(first).orElseThrow().destroyForcibly();
    lab.await("the first reader to end", () -> ProcessHandle.of(first).isEmpty());
    host.start("reader", List.of(reader, fifo));
    long second = informed(log, 2, director);
    assertThat(heard(log, second))
        .containsExactly("starts", STATES.get(0), STATES.get(1), STATES.get(2));
    ProcessHandle.of(second).orElseThrow().destroyForcibly();
  }
}
