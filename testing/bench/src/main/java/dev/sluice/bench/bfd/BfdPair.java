package dev.sluice.bench.bfd;

import dev.sluice.bench.rig.Run;
import dev.sluice.lab.Await;
import dev.sluice.lab.Host;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabException;
import dev.sluice.lab.LabProcess;
import dev.sluice.lab.Segment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A measured program and its peer on a segment of their own. The peer is the same for every
 * program, BIRD, and runs before all others by its real-time priority: where a session fails on a
 * busy machine, the measured program was late.
 */
final class BfdPair implements AutoCloseable {
  /** Above that of everything that is measured. */
  private static final String PEERS_PRIORITY = "60";

  private static final String OUR_MAC = "02:00:00:00:00:01";
  private static final String THEIR_MAC = "02:00:00:00:00:02";
  private static final int PER_BYTE = 250;

  final Lab lab = Lab.open();
  final Segment segment = lab.segment("lan");
  final Host us;
  final Host peer;
  final List<LabProcess> processes;
  private final BfdDaemon.Pace pace;

  /** A line for one session. */
  @FunctionalInterface
  interface Line {
    String of(int number, String ours, String theirs);
  }

  /** Starts both sides; their sessions may not be up yet when it returns. */
  BfdPair(BfdDaemon daemon, Path launcher, BfdDaemon.Pace pace) {
    this.pace = pace;
    try {
      us = host("us", ours(0), OUR_MAC);
      peer = host("peer", theirs(0), THEIR_MAC);
      // Of a thousand neighbours the kernel would forget some.
      batch(
          us,
          pairs(
              pace.sessions(),
              (number, ours, theirs) ->
                  (number == 0 ? "" : "address add " + ours + "/16 dev eth0\n")
                      + neighbour(theirs, THEIR_MAC)));
      batch(
          peer,
          pairs(
              pace.sessions(),
              (number, ours, theirs) ->
                  (number == 0 ? "" : "address add " + theirs + "/16 dev eth0\n")
                      + neighbour(ours, OUR_MAC)));
      startPeer();
      processes = daemon.start(us, launcher, pace);
    } catch (RuntimeException e) {
      lab.close();
      throw e;
    }
  }

  private Host host(String name, String address, String mac) {
    Host host = segment.join(lab.host(name), address + "/16");
    host.ip("link", "set", "eth0", "address", mac);
    return host;
  }

  static String ours(int session) {
    return "10.96.%d.%d".formatted(16 + session / PER_BYTE, 1 + session % PER_BYTE);
  }

  static String theirs(int session) {
    return "10.96.%d.%d".formatted(32 + session / PER_BYTE, 1 + session % PER_BYTE);
  }

  static String pairs(int sessions, Line line) {
    var text = new StringBuilder();
    for (int i = 0; i < sessions; i++) {
      text.append(line.of(i, ours(i), theirs(i)));
    }
    return text.toString();
  }

  private static String neighbour(String address, String mac) {
    return "neighbour replace " + address + " lladdr " + mac + " dev eth0 nud permanent\n";
  }

  private void batch(Host host, String commands) {
    String _ = host.ip("-batch", write(host.name() + ".ip", commands));
  }

  private String write(String file, String text) {
    try {
      return Files.writeString(lab.folder("rig").resolve(file), text).toString();
    } catch (IOException e) {
      throw new LabException("cannot write " + file + ": " + e.getMessage());
    }
  }

  private void startPeer() {
    String configuration =
        """
        router id 10.96.32.1;
        protocol device { }
        protocol bfd {
          interface "eth0" {
            min rx interval %d ms;
            min tx interval %d ms;
            idle tx interval 1 s;
            multiplier %d;
          };
        %s}
        """
            .formatted(
                pace.millis(),
                pace.millis(),
                pace.multiplier(),
                pairs(
                    pace.sessions(),
                    (_, ours, theirs) ->
                        "  neighbor " + ours + " dev \"eth0\" local " + theirs + ";\n"));
    LabProcess _ =
        peer.start(
            "bird",
            List.of(
                "chrt",
                "-r",
                PEERS_PRIORITY,
                "bird",
                "-f",
                "-c",
                write("bird.conf", configuration),
                "-s",
                lab.folder("rig").resolve("bird.ctl").toString()));
  }

  /** Packets of both directions that have passed our device. */
  long packets() {
    var counters = us.counters("eth0");
    return counters.rxPackets() + counters.txPackets();
  }

  /**
   * Waits until half of the packets pass that all sessions exchange while they are up: others send
   * one a second, and on a busy machine some programs are late.
   */
  void awaitUp() {
    double half = 1000.0 * pace.sessions() / pace.millis();
    Await.until(
        pace.sessions() + " sessions to be up",
        Lab.PATIENCE,
        () -> {
          long from = System.nanoTime();
          long before = packets();
          Run.pass(Duration.ofSeconds(1));
          return packets() - before >= half * (System.nanoTime() - from) / 1e9;
        },
        () -> lab.logs(20));
  }

  @Override
  public void close() {
    lab.close();
  }
}
