package dev.sluice.snmp.agentx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.snmp.agentx.AgentxPdu.Body;
import dev.sluice.snmp.agentx.AgentxPdu.Body.Response;
import dev.sluice.snmp.agentx.AgentxSession.EndedException;
import java.util.List;
import org.junit.jupiter.api.Test;

class AgentxSessionTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Oid ONE = Oid.of("1.3.6.1.4.1.9586.100.5.1");
  private static final Oid TWO = Oid.of("1.3.6.1.4.1.9586.100.5.2");

  private final AgentxSession session =
      new AgentxSession(
          ONE,
          List.of(ONE, TWO),
          question ->
              question instanceof Body.CleanupSet
                  ? null
                  : new Response(0, 0, List.of(new VarBind(ONE, new SnmpValue.Int(7)))));

  private static AgentxPdu answer(AgentxPdu to, int error) {
    return new AgentxPdu(14, 0, to.packet(), Response.of(error, 0));
  }

  private List<AgentxPdu> opened(long now) throws EndedException {
    return session.onPdu(answer(session.open(now), 0), now);
  }

  @Test
  void asksForItsSubtreesInTheAgentsSession() throws EndedException {
    List<AgentxPdu> registers = opened(0);
    assertThat(registers)
        .extracting(AgentxPdu::body)
        .containsExactly(new Body.Register(0, 127, ONE), new Body.Register(0, 127, TWO));
    assertThat(registers).allMatch(pdu -> pdu.session() == 14);
    assertThat(session.ready()).isFalse();
    for (AgentxPdu register : registers) {
      assertThat(session.onPdu(answer(register, 0), 0)).isEmpty();
    }
    assertThat(session.ready()).isTrue();
    assertThat(session.refused()).isEmpty();
  }

  @Test
  void answersBelongToTheirQuestions() throws EndedException {
    AgentxPdu question = new AgentxPdu(14, 5, 6, new Body.Get(List.of(ONE)));
    assertThat(session.onPdu(question, 0))
        .singleElement()
        .satisfies(answer -> {
          assertThat(answer.transaction()).isEqualTo(5);
          assertThat(answer.packet()).isEqualTo(6);
        });
    assertThat(session.onPdu(new AgentxPdu(14, 5, 7, new Body.CleanupSet()), 0)).isEmpty();
  }

  @Test
  void triesASubtreeAgainThatAnotherProgramHas() throws EndedException {
    List<AgentxPdu> registers = opened(0);
    session.onPdu(answer(registers.getFirst(), 0), 0);
    session.onPdu(answer(registers.getLast(), 263), 0);
    assertThat(session.ready()).isTrue();
    assertThat(session.refused()).singleElement().asString().contains("keepalived");
    assertThat(session.tick(4 * SECOND)).isEmpty();
    List<AgentxPdu> again = session.tick(6 * SECOND);
    assertThat(again)
        .singleElement()
        .extracting(AgentxPdu::body)
        .isEqualTo(new Body.Register(0, 127, TWO));
    session.onPdu(answer(again.getFirst(), 0), 6 * SECOND);
    assertThat(session.refused()).isEmpty();
  }

  @Test
  void monitorsASilentAgent() throws EndedException {
    for (AgentxPdu register : opened(0)) {
      session.onPdu(answer(register, 0), 0);
    }
    assertThat(session.tick(59 * SECOND)).isEmpty();
    List<AgentxPdu> ping = session.tick(61 * SECOND);
    assertThat(ping).singleElement().extracting(AgentxPdu::body).isEqualTo(new Body.Ping());
    assertThat(session.tick(62 * SECOND)).isEmpty();
    assertThatThrownBy(() -> session.tick(72 * SECOND))
        .isInstanceOf(EndedException.class)
        .hasMessageContaining("has not answered for 10 s");
  }

  @Test
  void endsWhenTheAgentForgotIt() throws EndedException {
    opened(0);
    AgentxPdu trap = session.notify(List.of(new VarBind(ONE, new SnmpValue.Int(1))), 0);
    assertThatThrownBy(() -> session.onPdu(answer(trap, 257), 0))
        .isInstanceOf(EndedException.class);
    assertThatThrownBy(() -> session.onPdu(new AgentxPdu(14, 0, 9, new Body.Close(5)), 0))
        .isInstanceOf(EndedException.class);
  }
}
