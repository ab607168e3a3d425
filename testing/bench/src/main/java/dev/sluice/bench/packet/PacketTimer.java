package dev.sluice.bench.packet;

import dev.sluice.bench.rig.BenchRun;
import dev.sluice.bench.rig.Measurements;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleFunction;

/**
 * Times BPF programs by sending them blocks of packets with {@code BPF_PROG_TEST_RUN}, on the
 * caller's thread. The packet benchmarks use it to fill the connection table and to take their
 * measurements.
 *
 * <p>The programs alternate block by block, so that the noise of a busy host affects all of them
 * alike. Each measurement is the time per packet, minus that of an empty program in the block right
 * before.
 */
final class PacketTimer {
  /** The packets of a block that is measured: enough to see most clients of a small table. */
  private static final int BLOCK = 100_000;

  /** One client's block takes a millisecond, so there are more of them. */
  private static final int ROUNDS_OF_ONE = 5;

  /** The packets of a block in which each packet has its own test run. */
  private static final int APART = 1_000;

  /** The most clients that fit into the caches; more cannot be brought there. */
  private static final int WARM = 1 << 19;

  /** Connections that are opened at once: half open ones have a table of their own. */
  static final int AT_ONCE = 1 << 16;

  private final DetachedPlane plane;
  private final PacketSender sender;
  private final BpfProgram nothing;
  private final int rounds;

  PacketTimer(DetachedPlane plane, PacketSender sender, int rounds) {
    this.plane = plane;
    this.sender = sender;
    this.nothing = sender.referenceProgram("r0_nothing");
    this.rounds = rounds;
  }

  /** The packets that come to a program. */
  enum Kind {
    REQUESTS,
    /** Requests to a program that puts a header in front. */
    ENCAPSULATED,
    NAT_REPLIES,
    /** Replies to the requests that the sender has recorded. */
    REPLIES,
    /** Packets for no service, which are to pass. */
    FOREIGN
  }

  /** A program and its packets. */
  @SuppressWarnings("ArrayRecordComponent") // compared by nobody
  record Candidate(String name, BpfProgram program, Kind kind, byte[] frame) {
    Candidate(String name, BpfProgram program, byte[] frame) {
      this(name, program, Kind.REQUESTS, frame);
    }

    void prepare(PacketSender sender, int flags) {
      byte[] bytes = flags == Frames.SYN ? Frames.syn(frame) : frame;
      switch (kind) {
        case REQUESTS, FOREIGN -> sender.useRequests(bytes);
        case ENCAPSULATED -> sender.useEncapsulatedRequests(bytes);
        case NAT_REPLIES -> sender.useReplies(bytes);
        case REPLIES -> sender.useRecordedReplies(bytes);
      }
      sender.setTcpFlags(flags);
    }
  }

  /**
   * Each program opens so many connections, and they last until they count as established: the
   * plane says so of a packet half a second after the first. Then it sweeps, as the daemon does.
   */
  void establish(List<Candidate> candidates, int clients) {
    for (int at = 0; at < clients; at += AT_ONCE) {
      for (Candidate one : candidates) {
        each(List.of(one), clients, at, Frames.SYN);
        each(List.of(one), clients, at, Frames.ACK);
      }
    }
    BenchRun.sleep(Duration.ofMillis(600));
    for (int at = 0; at < clients; at += AT_ONCE) {
      each(candidates, clients, at, Frames.ACK);
    }
    plane.sweepUntilStable();
  }

  private void each(List<Candidate> candidates, int clients, int first, int flags) {
    for (Candidate c : candidates) {
      if (c.kind != Kind.NAT_REPLIES) {
        c.prepare(sender, flags);
        sender.setClients(clients, true, first);
        double _ = sender.send(c.program, Math.min(AT_ONCE, clients - first));
      }
    }
  }

  /** Packets of clients at random; each program first gets its own tables back into the caches. */
  Measurements atRandom(List<Candidate> candidates, int clients) {
    return net(
        candidates, clients == 1 ? ROUNDS_OF_ONE * rounds : rounds, c -> blockAtRandom(c, clients));
  }

  /** One block of {@link #atRandom}. */
  double blockAtRandom(Candidate c, int clients) {
    return block(
        c,
        Frames.ACK,
        program -> {
          if (clients > 1 && clients <= WARM) {
            sender.setClients(clients, true);
            double _ = sender.send(program, clients);
          }
          sender.setClients(clients, false);
        });
  }

  /**
   * Measures SYNs of new clients when all tables are already full, so that each new entry has to
   * evict another one.
   *
   * @param capacity the maximum number of entries in a candidate's table
   */
  Measurements allNew(List<Candidate> candidates, int capacity) {
    fill(candidates, capacity);
    return net(candidates, rounds, this::blockOfNew);
  }

  /** One block of {@link #allNew}, after {@link #fill}. */
  double blockOfNew(Candidate c) {
    return block(c, Frames.SYN, program -> {});
  }

  /** Sends each candidate so many SYNs. Then the plane sweeps, as the daemon does. */
  void fill(List<Candidate> candidates, int capacity) {
    sender.setClients(1 << 30, true, 1 << 24);
    for (Candidate c : candidates) {
      c.prepare(sender, Frames.SYN);
      double _ = sender.send(c.program, capacity);
    }
    plane.sweepUntilStable();
  }

  /**
   * Measures one client's packets, each in its own test run. This is needed for work that the
   * kernel does only once per packet, such as encapsulation at tc. A packet costs more than in a
   * repeated run, because the processor has done other work in between.
   */
  Measurements apart(List<Candidate> candidates) {
    sender.setClients(1, false);
    return net(
        candidates,
        rounds,
        c -> {
          c.prepare(sender, Frames.ACK);
          int[] overhead = new int[APART];
          int[] all = new int[APART];
          VerdictCheck verdicts = new VerdictCheck(plane);
          for (int i = 0; i < APART; i++) {
            overhead[i] = sender.sendOne(nothing);
            all[i] = sender.sendOne(c.program);
          }
          verdicts.requireForwarded(c.name, APART);
          VerdictCheck.requireRedirected(c.name, sender);
          return interquartileMean(all) - interquartileMean(overhead);
        });
  }

  /**
   * Returns the mean of the middle half of the values. That excludes interrupts, and averages over
   * a clock that counts in steps of ten.
   */
  private static double interquartileMean(int[] figures) {
    Arrays.sort(figures);
    int quarter = figures.length / 4;
    return Arrays.stream(figures, quarter, figures.length - quarter).average().orElseThrow();
  }

  private double block(Candidate c, int flags, Consumer<BpfProgram> preparation) {
    plane.refreshNetwork();
    c.prepare(sender, flags);
    preparation.accept(nothing);
    double overhead = sender.send(nothing, BLOCK);
    VerdictCheck verdicts = new VerdictCheck(plane);
    preparation.accept(c.program);
    double all = sender.send(c.program, BLOCK);
    if (c.kind == Kind.FOREIGN) {
      verdicts.requirePassed(c.name, BLOCK);
    } else {
      verdicts.requireForwarded(c.name, BLOCK);
      VerdictCheck.requireRedirected(c.name, sender);
    }
    return all - overhead;
  }

  /** Nanoseconds a packet, without the sender's own; the candidates' blocks in turn. */
  private static Measurements net(
      List<Candidate> candidates, int count, ToDoubleFunction<Candidate> block) {
    Map<String, DoubleSupplier> blocks = new LinkedHashMap<>();
    candidates.forEach(c -> blocks.put(c.name, () -> block.applyAsDouble(c)));
    return Measurements.interleaved(2, count, blocks);
  }
}
