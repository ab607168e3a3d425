package dev.sluice.snmp.agentx;

import dev.sluice.snmp.agentx.Pdu.Body;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A session with the agent: what is said, without a clock or a socket. */
public final class Session {
  /** Errors of RFC 2741, 6.2.16. */
  private static final int DUPLICATE_REGISTRATION = 263;

  private static final long SECOND = 1_000_000_000L;

  /** The agent has this long to answer. */
  private static final long PATIENCE = 10 * SECOND;

  /** A silence after which we ask whether it lives. */
  private static final long SILENCE = 60 * SECOND;

  /** A refused subtree is tried again after this long. */
  private static final long AGAIN = 5 * SECOND;

  /** The agent gives us this long. */
  private static final int OUR_SECONDS = 10;

  /**
   * snmpd blocks when we do not read its answers, and then reads nothing of ours: so few may be
   * under way that they always fit into the socket.
   */
  private static final int MOST_UNANSWERED = 8;

  private static final int PRIORITY = 127;
  private static final int SHUTDOWN = 5;

  private final Oid id;
  private final List<Oid> subtrees;
  private final Function<Body, Body.@Nullable Response> answers;

  /** What the agent has not answered yet, by packet. */
  private final Map<Integer, Asked> asked = new HashMap<>();

  /** Subtrees that the agent did not take, and why. */
  private final Map<Oid, String> refused = new LinkedHashMap<>();

  private int number;
  private int packet;
  private int answered;
  private long heardNanos;
  private long refusedNanos;

  private record Asked(Body question, long nanos) {}

  /** The agent ends the session, or does not do its part. */
  public static final class EndedException extends Exception {
    private static final long serialVersionUID = 1;

    EndedException(String message) {
      super(message);
    }
  }

  /**
   * A session that shows these subtrees.
   *
   * @param id of the program
   * @param answers to the agent's questions; null: it wants none
   */
  public Session(Oid id, List<Oid> subtrees, Function<Body, Body.@Nullable Response> answers) {
    this.id = id;
    this.subtrees = List.copyOf(subtrees);
    this.answers = answers;
  }

  /** The first message. */
  public Pdu open(long nowNanos) {
    heardNanos = nowNanos;
    return ask(new Body.Open(OUR_SECONDS, id, "sluice"), nowNanos);
  }

  private Pdu ask(Body question, long nowNanos) {
    packet++;
    asked.put(packet, new Asked(question, nowNanos));
    return new Pdu(number, 0, packet, question);
  }

  /** What is to be sent after a message of the agent. */
  public List<Pdu> heard(Pdu pdu, long nowNanos) throws EndedException {
    heardNanos = nowNanos;
    if (pdu.body() instanceof Body.Close(int reason)) {
      throw new EndedException("it closed the session, reason " + reason);
    }
    if (pdu.body() instanceof Body.Response response) {
      Asked of = asked.remove(pdu.packet());
      return of == null ? List.of() : answered(of.question, response, pdu.session(), nowNanos);
    }
    Body.Response response = answers.apply(pdu.body());
    return response == null ? List.of() : List.of(pdu.answer(response));
  }

  private List<Pdu> answered(Body question, Body.Response response, int session, long nowNanos)
      throws EndedException {
    if (question instanceof Body.Register(_, _, Oid subtree)) {
      registered(subtree, response.error(), nowNanos);
      return List.of();
    }
    if (response.error() != 0) {
      throw new EndedException("it refuses the session, error " + response.error());
    }
    if (question instanceof Body.Open) {
      number = session;
      return register(subtrees, nowNanos);
    }
    return List.of();
  }

  private void registered(Oid subtree, int error, long nowNanos) {
    answered++;
    refusedNanos = nowNanos;
    switch (error) {
      case 0 -> refused.remove(subtree);
      case DUPLICATE_REGISTRATION ->
          refused.put(
              subtree, subtree + " belongs to another program, perhaps a running keepalived");
      default -> refused.put(subtree, subtree + " was refused, error " + error);
    }
  }

  private List<Pdu> register(Collection<Oid> which, long nowNanos) {
    return which.stream()
        .map(subtree -> ask(new Body.Register(0, PRIORITY, subtree), nowNanos))
        .toList();
  }

  /** Whether the agent knows our subtrees, and takes notifications. */
  public boolean ready() {
    return answered >= subtrees.size();
  }

  /** Subtrees that the agent did not take, each in a sentence part; they are tried again. */
  public List<String> refused() {
    return List.copyOf(refused.values());
  }

  /** What is to be sent because time has passed. */
  public List<Pdu> tick(long nowNanos) throws EndedException {
    for (Asked question : asked.values()) {
      if (nowNanos - question.nanos > PATIENCE) {
        throw new EndedException("it has not answered for " + PATIENCE / SECOND + " s");
      }
    }
    if (asked.isEmpty() && !refused.isEmpty() && nowNanos - refusedNanos > AGAIN) {
      return register(List.copyOf(refused.keySet()), nowNanos);
    }
    return asked.isEmpty() && nowNanos - heardNanos > SILENCE
        ? List.of(ask(new Body.Ping(), nowNanos))
        : List.of();
  }

  /** Whether another notification may be sent before the agent has answered more. */
  public boolean mayNotify() {
    return asked.size() < MOST_UNANSWERED;
  }

  /** A notification. */
  public Pdu notify(List<VarBind> values, long nowNanos) {
    return ask(new Body.Notify(values), nowNanos);
  }

  /** The last message. */
  public Pdu close() {
    return new Pdu(number, 0, ++packet, new Body.Close(SHUTDOWN));
  }
}
