package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.DirectorSummary.State;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Files offered to the director {@code a}, which would leave somebody without adverts. */
class SplitBrainConfigRuleTest {
  private static final InetAddress B = InetAddress.ofLiteral("10.0.0.2");
  private static final InetAddress C = InetAddress.ofLiteral("10.0.0.3");
  private static final String THIRD = "director c 10.0.0.3\n";
  private static final String TRIO =
      "cluster {\ndirector a 10.0.0.1\ndirector b 10.0.0.2\n"
          + THIRD
          + "}\nvrrp_instance web {\nvirtual_router_id 1\nvirtual_ipaddress { 10.0.0.9/24 }\n}\n";
  private static final String PAIR = TRIO.replace(THIRD, "");

  private final Map<InetAddress, List<Router>> answers = new HashMap<>();
  private Optional<InetAddress> holder = Optional.empty();
  private boolean silent = true;
  private int questions;

  private final class Network implements SplitBrainConfigRule.Network {
    @Override
    public Map<InetAddress, List<Router>> queryRouters(
        Configuration of, List<InetAddress> directors) {
      questions++;
      return answers;
    }

    @Override
    public Optional<InetAddress> findVipOwner(VrrpInstance instance, List<InetAddress> directors) {
      return holder.filter(directors::contains);
    }

    @Override
    public boolean isSilent(Configuration of, VrrpInstance instance) {
      return silent;
    }
  }

  private static Configuration parse(String text) {
    return ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("a")).configuration();
  }

  private String refusal(String running, String next) {
    return refusal(parse(running), parse(next));
  }

  private String refusal(Configuration running, Configuration next) {
    return Objects.toString(SplitBrainConfigRule.refusal(running, next, new Network()), "");
  }

  private void says(InetAddress director, int id, State state) {
    answers.put(
        director, List.of(new Router(id, state, 100, List.of(InetAddress.ofLiteral("10.0.0.9")))));
  }

  @Test
  void aNewDirectorWaitsForTheAdvertsOfAMaster() {
    assertThat(refusal("", TRIO)).isEmpty();
    says(B, 2, State.MASTER);
    says(C, 1, State.BACKUP);
    assertThat(refusal("", TRIO)).isEmpty();
    says(B, 1, State.MASTER);
    // The Ansible role looks for "gets no adverts".
    assertThat(refusal("", TRIO)).contains("10.0.0.1 gets no adverts from b (10.0.0.2)");
    assertThat(refusal(TRIO.replace("0.0.1\n", "0.0.7\n"), TRIO)).contains("gets no adverts");
    silent = false;
    assertThat(refusal("", TRIO)).isEmpty();
  }

  @Test
  void aMasterWithABackupKeepsItsAddress() {
    String moved = TRIO.replace("0.0.1\n", "0.0.7\n");
    assertThat(refusal(TRIO, moved)).isEmpty();
    says(B, 1, State.BACKUP);
    assertThat(refusal(TRIO, moved)).contains("'sluice drain director'");
  }

  @Test
  void arpNamesAMasterThatCannotBeAsked() {
    holder = Optional.of(B);
    assertThat(refusal("", TRIO)).contains("gets no adverts from b");
    says(B, 1, State.BACKUP);
    assertThat(refusal("", TRIO)).isEmpty();
  }

  @Test
  void aLivingDirectorKeepsGettingAdverts() {
    assertThat(refusal(TRIO, PAIR)).isEmpty();
    says(C, 1, State.FAULT);
    assertThat(refusal(TRIO, PAIR)).isEmpty();
    says(C, 1, State.BACKUP);
    assertThat(refusal(TRIO, PAIR)).contains("c (10.0.0.3) would get no more adverts");
    assertThat(refusal(TRIO, TRIO.replace("0.0.3", "0.0.4"))).contains("no more adverts");
  }

  @Test
  void aRolloutsTrialSendsToTheOldAddressAndTheNew() {
    says(C, 1, State.BACKUP);
    Configuration trial =
        FormerPeerAddresses.addTo(parse(TRIO), parse(TRIO.replace("0.0.3", "0.0.4")));
    assertThat(trial.vrrpInstances().getFirst().transport().unicastPeers())
        .extracting(peer -> peer.address().getHostAddress())
        .containsExactly("10.0.0.2", "10.0.0.4", "10.0.0.3");
    assertThat(refusal(parse(TRIO), trial)).isEmpty();
    assertThat(FormerPeerAddresses.addTo(parse(TRIO), parse(PAIR))).isEqualTo(parse(PAIR));
  }

  @Test
  void otherChangesQueryNoPeer() {
    assertThat(refusal(PAIR, TRIO)).isEmpty();
    assertThat(refusal(TRIO, TRIO.replace("web {", "www {\npriority 7"))).isEmpty();
    assertThat(questions).isZero();
  }
}
