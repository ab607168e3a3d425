package dev.sluice.bench.packet;

import dev.sluice.bench.rig.Figures;
import dev.sluice.bench.rig.Run;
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
 * Programs in turn, block by block, so that all of them see the same minutes of a noisy machine. A
 * figure is the median of the differences to the empty program's block right before.
 */
final class Rounds {
  /** The packets of a block that is measured: enough to see most clients of a small table. */
  private static final int BLOCK = 100_000;

  /** One client's block takes a millisecond, so there are more of them. */
  private static final int ROUNDS_OF_ONE = 5;

  /** The packets of a block in which each has a run of its own. */
  private static final int APART = 1_000;

  /** The most clients that fit into the caches; more cannot be brought there. */
  private static final int WARM = 1 << 19;

  /** Connections that are opened at once: half open ones have a table of their own. */
  static final int AT_ONCE = 1 << 16;

  private final DetachedPlane plane;
  private final PacketSender sender;
  private final BpfProgram nothing;
  private final int rounds;

  Rounds(DetachedPlane plane, PacketSender sender, int rounds) {
    this.plane = plane;
    this.sender = sender;
    this.nothing = sender.reference("r0_nothing");
    this.rounds = rounds;
  }

  /** The packets that come to a program. */
  enum Kind {
    REQUESTS,
    /** Requests to a program that puts a header in front. */
    WRAPPED,
    ANSWERS,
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
        case REQUESTS, FOREIGN -> sender.requests(bytes);
        case WRAPPED -> sender.wrapped(bytes);
        case ANSWERS -> sender.answers(bytes);
        case REPLIES -> sender.replies(bytes);
      }
      sender.flags(flags);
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
    Run.pass(Duration.ofMillis(600));
    for (int at = 0; at < clients; at += AT_ONCE) {
      each(candidates, clients, at, Frames.ACK);
    }
    plane.settle();
  }

  private void each(List<Candidate> candidates, int clients, int first, int flags) {
    for (Candidate c : candidates) {
      if (c.kind != Kind.ANSWERS) {
        c.prepare(sender, flags);
        sender.clients(clients, true, first);
        double _ = sender.send(c.program, Math.min(AT_ONCE, clients - first));
      }
    }
  }

  /** Packets of clients at random; each program first gets its own tables back into the caches. */
  Figures atRandom(List<Candidate> candidates, int clients) {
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
            sender.clients(clients, true);
            double _ = sender.send(program, clients);
          }
          sender.clients(clients, false);
        });
  }

  /**
   * Every packet is the first one of another client, and has been for so long that all tables are
   * full: a new entry has to find one that gives way.
   *
   * @param room the most entries that a candidate's table has
   */
  Figures allNew(List<Candidate> candidates, int room) {
    fill(candidates, room);
    return net(candidates, rounds, this::blockOfNew);
  }

  /** One block of {@link #allNew}, after {@link #fill}. */
  double blockOfNew(Candidate c) {
    return block(c, Frames.SYN, program -> {});
  }

  /** Sends each candidate so many SYNs. Then the plane sweeps, as the daemon does. */
  void fill(List<Candidate> candidates, int room) {
    sender.clients(1 << 30, true, 1 << 24);
    for (Candidate c : candidates) {
      c.prepare(sender, Frames.SYN);
      double _ = sender.send(c.program, room);
    }
    plane.settle();
  }

  /**
   * One client's packets, each in a run of its own: for what the kernel does to a packet only once,
   * as wrapping it at tc. Dearer than in a row, as the processor has done something else meanwhile.
   */
  Figures apart(List<Candidate> candidates) {
    sender.clients(1, false);
    return net(
        candidates,
        rounds,
        c -> {
          c.prepare(sender, Frames.ACK);
          int[] own = new int[APART];
          int[] all = new int[APART];
          Verdicts verdicts = new Verdicts(plane);
          for (int i = 0; i < APART; i++) {
            own[i] = sender.sendOne(nothing);
            all[i] = sender.sendOne(c.program);
          }
          verdicts.requireForwarded(c.name, APART);
          Verdicts.requireRedirected(c.name, sender);
          return middle(all) - middle(own);
        });
  }

  /** The mean without the quarters at both ends: interrupts, and a clock that counts in tens. */
  private static double middle(int[] figures) {
    Arrays.sort(figures);
    int quarter = figures.length / 4;
    return Arrays.stream(figures, quarter, figures.length - quarter).average().orElseThrow();
  }

  private double block(Candidate c, int flags, Consumer<BpfProgram> preparation) {
    plane.followNetwork();
    c.prepare(sender, flags);
    preparation.accept(nothing);
    double own = sender.send(nothing, BLOCK);
    Verdicts verdicts = new Verdicts(plane);
    preparation.accept(c.program);
    double all = sender.send(c.program, BLOCK);
    if (c.kind == Kind.FOREIGN) {
      verdicts.requirePassed(c.name, BLOCK);
    } else {
      verdicts.requireForwarded(c.name, BLOCK);
      Verdicts.requireRedirected(c.name, sender);
    }
    return all - own;
  }

  /** Nanoseconds a packet, without the sender's own; the candidates' blocks in turn. */
  private static Figures net(
      List<Candidate> candidates, int count, ToDoubleFunction<Candidate> block) {
    Map<String, DoubleSupplier> blocks = new LinkedHashMap<>();
    candidates.forEach(c -> blocks.put(c.name, () -> block.applyAsDouble(c)));
    return Figures.inTurn(2, count, blocks);
  }
}
