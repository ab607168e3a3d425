package dev.sluice.http.handler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class EndpointFilterTest {
  private static EndpointFilter filter(String text) {
    var query = new QueryString(Map.of("server", text), List.of());
    return EndpointFilter.of(
        Objects.requireNonNull(RouteMatch.of("/api/v1/connections", query)), "server", true);
  }

  @Test
  void takesEveryPrintedForm() {
    assertThat(
            List.of(
                "web1",
                "192.0.2.21",
                "192.0.2.21:80",
                "192.0.2.21:80/tcp",
                "192.0.2.21:80 tcp",
                "192.0.2.16/29",
                "web1 (192.0.2.21:80)"))
        .allMatch(text -> filter(text).matches("web1", "192.0.2.21", 80, "TCP"));
    assertThat(List.of("2001:DB8:0::1", "[2001:db8::1]", "[2001:db8::1]:80", "2001:db8::/32"))
        .allMatch(text -> filter(text).matches(null, "2001:db8::1", 80, "TCP"));
  }

  @Test
  void selectsNothingElse() {
    assertThat(
            List.of(
                "web", "192.0.2.2", "192.0.2.21:8", "192.0.2.21:80/udp", "192.0.2.0/28", "::/0"))
        .noneMatch(text -> filter(text).matches("web1", "192.0.2.21", 80, "TCP"));
  }

  @Test
  void rejectsWhatItCannotRead() {
    for (String text :
        List.of(
            "192.0.2",
            "80",
            "192.0.2.256",
            "192.0.2.21:",
            "192.0.2.21:65536",
            "192.0.2.0/33",
            "web1:80",
            "2001:db8:::1",
            "[192.0.2.21]:80",
            "two words")) {
      assertThatIllegalArgumentException()
          .as(text)
          .isThrownBy(() -> filter(text))
          .withMessageContainingAll("'server' must be a name, an address", text);
    }
  }
}
