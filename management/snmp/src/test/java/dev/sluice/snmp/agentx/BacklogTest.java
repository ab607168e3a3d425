package dev.sluice.snmp.agentx;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class BacklogTest {
  private final Backlog backlog = new Backlog();

  private record News(int number) implements Supplier<List<List<VarBind>>> {
    @Override
    public List<List<VarBind>> get() {
      return List.of();
    }
  }

  @Test
  void aTakeoverIsNeitherLateNorLostAmongManyServers() {
    for (int i = 0; i <= Backlog.MOST; i++) {
      backlog.add(new News(i), false, 0);
    }
    backlog.add(new News(-1), true, 0);
    assertThat(backlog.next(0)).isEqualTo(new News(-1));
    assertThat(backlog.next(0)).isEqualTo(new News(1));
    assertThat(backlog.takeDropped()).isOne();
    assertThat(backlog.takeDropped()).isZero();
  }

  @Test
  void anAgentThatComesLateHearsOfTheLastMinute() {
    backlog.add(new News(1), true, 0);
    backlog.add(new News(2), true, 1);
    assertThat(backlog.next(Backlog.NEWS_NANOS)).isEqualTo(new News(2));
    assertThat(backlog.next(Backlog.NEWS_NANOS)).isNull();
    assertThat(backlog.takeDropped()).isOne();
  }
}
