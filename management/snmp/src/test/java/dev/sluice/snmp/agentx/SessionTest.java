package dev.sluice.snmp.agentx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.snmp.agentx.Pdu.Body;
import dev.sluice.snmp.agentx.Pdu.Body.Response;
import dev.sluice.snmp.agentx.Session.EndedException;
import java.util.List;
import org.junit.jupiter.api.Test;

class SessionTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Oid ONE = Oid.of("1.3.6.1.4.1.9586.100.5.1");
  private static final Oid TWO = Oid.of("1.3.6.1.4.1.9586.100.5.2");

  private final Session session =
      new Session(
          ONE,
          List.of(ONE, TWO),
          question ->
              question instanceof Body.CleanupSet
                  ? null
                  : new Response(0, 0, List.of(new VarBind(ONE, new Value.Int(7)))));

  private static Pdu answer(Pdu to, int error) {
    return new Pdu(14, 0, to.packet(), Response.of(error, 0));
  }

  private List<Pdu> opened(long now) throws EndedException {
    return session.heard(answer(session.open(now), 0), now);
  }

  @Test
  void asksForItsSubtreesInTheAgentsSession() throws EndedException {
    List<Pdu> registers = opened(0);
    assertThat(registers)
        .extracting(Pdu::body)
        .containsExactly(new Body.Register(0, 127, ONE), new Body.Register(0, 127, TWO));
    assertThat(registers).allMatch(pdu -> pdu.session() == 14);
    assertThat(session.ready()).isFalse();
    for (Pdu register : registers) {
      assertThat(session.heard(answer(register, 0), 0)).isEmpty();
    }
    assertThat(session.ready()).isTrue();
    assertThat(session.refused()).isEmpty();
  }

  @Test
  void answersBelongToTheirQuestions() throws EndedException {
    Pdu question = new Pdu(14, 5, 6, new Body.Get(List.of(ONE)));
    assertThat(session.heard(question, 0))
        .singleElement()
        .satisfies(answer -> {
          assertThat(answer.transaction()).isEqualTo(5);
          assertThat(answer.packet()).isEqualTo(6);
        });
    assertThat(session.heard(new Pdu(14, 5, 7, new Body.CleanupSet()), 0)).isEmpty();
  }

  @Test
  void triesASubtreeAgainThatAnotherProgramHas() throws EndedException {
    List<Pdu> registers = opened(0);
    session.heard(answer(registers.getFirst(), 0), 0);
    session.heard(answer(registers.getLast(), 263), 0);
    assertThat(session.ready()).isTrue();
    assertThat(session.refused()).singleElement().asString().contains("keepalived");
    assertThat(session.tick(4 * SECOND)).isEmpty();
    List<Pdu> again = session.tick(6 * SECOND);
    assertThat(again)
        .singleElement()
        .extracting(Pdu::body)
        .isEqualTo(new Body.Register(0, 127, TWO));
    session.heard(answer(again.getFirst(), 0), 6 * SECOND);
    assertThat(session.refused()).isEmpty();
  }

  @Test
  void looksAfterASilentAgent() throws EndedException {
    for (Pdu register : opened(0)) {
      session.heard(answer(register, 0), 0);
    }
    assertThat(session.tick(59 * SECOND)).isEmpty();
    List<Pdu> ping = session.tick(61 * SECOND);
    assertThat(ping).singleElement().extracting(Pdu::body).isEqualTo(new Body.Ping());
    assertThat(session.tick(62 * SECOND)).isEmpty();
    assertThatThrownBy(() -> session.tick(72 * SECOND))
        .isInstanceOf(EndedException.class)
        .hasMessageContaining("has not answered for 10 s");
  }

  @Test
  void endsWhenTheAgentForgotIt() throws EndedException {
    opened(0);
    Pdu trap = session.notify(List.of(new VarBind(ONE, new Value.Int(1))), 0);
    assertThatThrownBy(() -> session.heard(answer(trap, 257), 0))
        .isInstanceOf(EndedException.class);
    assertThatThrownBy(() -> session.heard(new Pdu(14, 0, 9, new Body.Close(5)), 0))
        .isInstanceOf(EndedException.class);
  }
}
