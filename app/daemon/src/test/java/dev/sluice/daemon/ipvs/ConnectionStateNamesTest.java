package dev.sluice.daemon.ipvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.lvs.connection.ConnectionState;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The API cannot import the states of the data plane, so it lists their names. */
class ConnectionStateNamesTest {
  @Test
  void theFilterOfConnectionsKnowsEveryState() {
    assertThat(IpvsTable.Connection.STATES)
        .hasSameElementsAs(
            Stream.of(ConnectionState.values()).map(ConnectionState::displayName).toList());
  }
}
