package dev.sluice.snmp.agentx;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class SnmpNotificationQueueTest {
  private final SnmpNotificationQueue backlog = new SnmpNotificationQueue();

  private record Update(int number) implements Supplier<List<List<VarBind>>> {
    @Override
    public List<List<VarBind>> get() {
      return List.of();
    }
  }

  @Test
  void aTakeoverIsNeitherLateNorLostAmongManyServers() {
    for (int i = 0; i <= SnmpNotificationQueue.CAPACITY; i++) {
      backlog.add(new Update(i), false, 0);
    }
    backlog.add(new Update(-1), true, 0);
    assertThat(backlog.next(0)).isEqualTo(new Update(-1));
    assertThat(backlog.next(0)).isEqualTo(new Update(1));
    assertThat(backlog.takeDropped()).isOne();
    assertThat(backlog.takeDropped()).isZero();
  }

  @Test
  void aLateAgentReceivesTheLastMinute() {
    backlog.add(new Update(1), true, 0);
    backlog.add(new Update(2), true, 1);
    assertThat(backlog.next(SnmpNotificationQueue.MAX_AGE_NANOS)).isEqualTo(new Update(2));
    assertThat(backlog.next(SnmpNotificationQueue.MAX_AGE_NANOS)).isNull();
    assertThat(backlog.takeDropped()).isOne();
  }
}
