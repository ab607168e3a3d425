package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Pdu;
import dev.sluice.snmp.agentx.Pdu.Body;
import dev.sluice.snmp.agentx.Pdu.Body.Response;
import dev.sluice.snmp.agentx.VarBind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The answers to the agent's questions. */
public final class Answers {
  /** Errors of SNMP (RFC 3416) and AgentX. */
  private static final int PROCESSING_ERROR = 268;

  private static final int COMMIT_FAILED = 14;
  private static final int UNDO_FAILED = 15;

  /** Repeated objects of an answer; the agent asks again for the rest. */
  private static final int MOST_REPEATED = 1_000;

  private static final System.Logger LOG = System.getLogger(Answers.class.getName());

  private final Mib objects;
  private final Supplier<State> states;

  /** What was asked to be set, and what it was before; one request after the other. */
  private List<VarBind> wanted = List.of();

  private List<VarBind> before = List.of();

  /** Answers from these objects, as they are now. */
  public Answers(Mib objects, Supplier<State> states) {
    this.objects = objects;
    this.states = states;
  }

  /** The answer to a question; null: it wants none. */
  public @Nullable Response to(Body question) {
    try {
      return switch (question) {
        case Body.Get(var names) -> {
          State state = states.get();
          yield values(names.stream().map(name -> objects.get(state, name)).toList());
        }
        case Body.GetNext(var ranges) -> {
          State state = states.get();
          yield values(ranges.stream().map(range -> objects.next(state, range)).toList());
        }
        case Body.GetBulk bulk -> values(many(states.get(), bulk));
        case Body.TestSet(var values) -> {
          State state = states.get();
          wanted = values;
          before = values.stream().map(one -> objects.get(state, one.name())).toList();
          yield set(values, true);
        }
        case Body.CommitSet _ -> failed(COMMIT_FAILED, set(wanted, false));
        case Body.UndoSet _ -> failed(UNDO_FAILED, set(before, false));
        case Body.CleanupSet _, Response _ -> null;
        case Body.Ping _ -> Response.of(0, 0);
        case Body.Open _, Body.Close _, Body.Register _, Body.Notify _, Body.Other _ ->
            Response.of(PROCESSING_ERROR, 0);
      };
    } catch (RuntimeException e) {
      LOG.log(System.Logger.Level.WARNING, "an SNMP request was not answered: " + e);
      LOG.log(System.Logger.Level.DEBUG, "an SNMP request was not answered", e);
      return Response.of(PROCESSING_ERROR, 0);
    }
  }

  private Response set(List<VarBind> values, boolean tryOnly) {
    State state = states.get();
    for (int i = 0; i < values.size(); i++) {
      int error = objects.set(state, values.get(i), tryOnly);
      if (error != 0) {
        return Response.of(error, i + 1);
      }
    }
    return Response.of(0, 0);
  }

  private static Response failed(int error, Response response) {
    return response.error() == 0 ? response : Response.of(error, response.index());
  }

  private static Response values(List<VarBind> values) {
    return new Response(0, 0, values);
  }

  /** RFC 2741, 7.2.3.3: one object of each first range, then rounds through the others. */
  private List<VarBind> many(State state, Body.GetBulk bulk) {
    var values = new ArrayList<VarBind>();
    List<Pdu.Range> ranges = bulk.ranges();
    int single = Math.min(bulk.single(), ranges.size());
    ranges.subList(0, single).forEach(range -> values.add(objects.next(state, range)));
    List<Pdu.Range> others = new ArrayList<>(ranges.subList(single, ranges.size()));
    int rounds =
        others.isEmpty()
            ? 0
            : Math.min(bulk.repetitions(), Math.ceilDiv(MOST_REPEATED, others.size()));
    for (int round = 0; round < rounds; round++) {
      for (int i = 0; i < others.size(); i++) {
        Pdu.Range range = others.get(i);
        VarBind found = objects.next(state, range);
        values.add(found);
        others.set(i, new Pdu.Range(found.name(), false, range.end()));
      }
    }
    return values;
  }
}
