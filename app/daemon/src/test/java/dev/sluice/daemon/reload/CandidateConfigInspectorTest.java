package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.Inspection;
import dev.sluice.api.rollout.Inspection.Fault;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.LoadResult;
import dev.sluice.director.plan.ServicePlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code apply --all} learns of an offered file. */
class CandidateConfigInspectorTest {
  private static final String FIRST = "real_server 192.0.2.21 80 {;};";

  @TempDir Path folder;

  private static LoadResult load(String text) {
    return ConfigLoader.parse("x.conf", text.replace(';', '\n'), ConfigEnvironment.ofThisHost());
  }

  private Inspection inspect(String before, String after) {
    LoadResult running = load(before);
    LoadResult next = load(after);
    return CandidateConfigInspector.inspect(
        running,
        next,
        new PlanDifference(
            ServicePlan.of(running.configuration(), true, true),
            ServicePlan.of(next.configuration(), true, true)),
        ReplacedFiles.NONE,
        new RecentClients(List.of()),
        folder.resolve("sluice.conf"));
  }

  @Test
  void listsTheFilesBelowTheFolderEvenIfTheParserDropsAMissingScript() {
    String next =
        "global_defs {;startup_script %1$s/bin/a.sh;shutdown_script /opt/b.sh;};SSL {;ca %1$s/ca.pem;certificate %1$s/own.pem;key %1$s/own.key;};"
            .formatted(folder);
    assertThat(inspect("", next).references())
        .containsExactly(
            new Inspection.Reference("bin/a.sh", true, false, false, false),
            new Inspection.Reference("ca.pem", true, false, false, false),
            new Inspection.Reference("own.key", false, false, false, true),
            new Inspection.Reference("own.pem", true, false, false, false));
    assertThat(inspect(next, next).references()).allMatch(Inspection.Reference::inUse);
  }

  private static String service(String lines) {
    return "virtual_server 192.0.2.10 80 {;lb_algo rr;lb_kind DR;protocol TCP;" + lines + ";};";
  }

  private List<String> newFaults(String before, String after) {
    return inspect(before, after).faults().stream()
        .filter(f -> !f.known())
        .map(Fault::text)
        .toList();
  }

  @ParameterizedTest
  @CsvSource({
    "'', wieght 0, 1",
    "wieght 0, delay_loop 3;  wieght   0 # later, 0",
    "wieght 1, wieght 0, 1",
    "wieght 0, wieght 0;wieght 0, 2",
    "wieght 0;wieght 0, wieght 0, 0",
    "'', delay_loop never, 1"
  })
  void anErrorIsNewUnlessTheRunningFileHasItAsOften(String before, String after, int faults) {
    assertThat(newFaults(service(FIRST + before), service(FIRST + after))).hasSize(faults);
  }

  @ParameterizedTest
  @CsvSource({
    "'', nopreempt, '', 1",
    "'', nopreempt_strict, '', 1",
    "'', nopreempt, weight 0, 0",
    "nopreempt, nopreempt;priority 160, '', 0"
  })
  void introducingNopreemptIsAFaultWhereItEndsTheFailoverOfAProgram(
      String before, String after, String weight, int faults) {
    Function<String, String> file =
        lines ->
            "vrrp_track_program nginx {;port 80;"
                + weight
                + ";};vrrp_instance web {;interface eth0;virtual_router_id 51;"
                + lines
                + ";virtual_ipaddress {;192.0.2.10;};track_program {;nginx;};};";
    assertThat(newFaults(file.apply(before), file.apply(after)))
        .hasSize(faults)
        .allSatisfy(text -> assertThat(text).contains("remove nopreempt"));
  }

  @Test
  void aForgottenForwardingMethodIsAnError() {
    assertThat(newFaults("", service(FIRST).replace("lb_kind DR;", "")))
        .singleElement()
        .asString()
        .contains("NAT is used", "lb_kind DR");
  }

  @ParameterizedTest
  @CsvSource({
    "quorum_up FILE",
    "real_server 192.0.2.22 80 {;MISC_CHECK {;misc_path FILE;};}",
    "real_server 192.0.2.22 80 {;MISC_CHECK {;misc_path \"/bin/sh -e FILE x\";};}",
    "real_server file FILE 80 {;}"
  })
  void aMissingFileIsOneFaultAndAPresentOneIsCompared(String lines) throws IOException {
    Path file = folder.resolve("file");
    String text = service(FIRST + lines.replace("FILE", file.toString()));
    assertThat(inspect(service(FIRST), text).faults())
        .singleElement()
        .matches(
            fault -> fault.missing() && !fault.known() && fault.text().contains(file.toString()));
    assertThat(newFaults(text, text)).isEmpty();

    Files.setPosixFilePermissions(
        Files.writeString(file, "#!/bin/sh\n"), PosixFilePermissions.fromString("rwxr-xr-x"));
    Inspection present = inspect(service(FIRST), text);
    assertThat(present.faults()).isEmpty();
    assertThat(present.compared()).containsExactly(file.toString());
  }

  @Test
  void everyKindOfReferredFileIsListed() {
    String text =
        """
        global_defs {;startup_script /r/1;shutdown_script /r/2
          notify_fifo /f1;notify_fifo_script /r/3;vrrp_notify_fifo /f2;vrrp_notify_fifo_script /r/4
          lvs_notify_fifo /f3;lvs_notify_fifo_script /r/5;}
        vrrp_script s {;script /r/6;}
        vrrp_script state {;script "</run/state";}
        vrrp_instance web {;interface eth0;virtual_router_id 5;virtual_ipaddress {;192.0.2.10;}
          track_script {;s;state;}
          notify_master /r/7;notify_backup /r/8;notify_fault /r/9;notify_stop /r/10
          notify_deleted /r/11;notify /r/12;notify_master_rx_lower_pri /r/13;}
        vrrp_instance two {;interface eth0;virtual_router_id 6;version 3;virtual_ipaddress {;192.0.2.9;}
          auth_hmac {;key 1 file:/r/14;active_key 1;};}
        vrrp_sync_group g {;group {;web;two;};notify /r/15;}
        virtual_server fwmark 1 {;lb_kind DR;quorum_up /r/16;quorum_down /r/17
          real_server 192.0.2.21 {;notify_up /r/18;notify_down /r/19;MISC_CHECK {;misc_path /r/20;};};}
        virtual_server 192.0.2.10 80 {;lb_kind DR;protocol TCP;real_server file /r/21 80 {;};}
        SSL {;ca /r/22;certificate /r/23;key /r/24;}
        api {;listen 127.0.0.1:8443;certificate /r/25;key /r/26;}
        floating_address 192.0.2.10 {;provider hetzner;token_file /r/27;proxy p:1;proxy_login_file /r/30;}
        floating_address 192.0.2.9 {;provider command;command /r/28;}
        kubernetes {;kubeconfig /r/29;carried_by web;pool p 192.0.2.128/28;}
        """;
    LoadResult loaded =
        ConfigLoader.parse("x.conf", text.replace(';', '\n'), ConfigEnvironment.ofDirector("lb1"));
    assertThat(ReferencedFileCollector.collect(loaded.configuration()))
        .extracting(ReferencedFile::name)
        .as("%s", loaded.losses())
        .containsExactlyInAnyOrderElementsOf(
            Pattern.compile("/r/\\d+").matcher(text).results().map(r -> r.group()).toList());
  }

  @ParameterizedTest
  @CsvSource({
    "'', real_server 192.0.2.22 80 {;}, 192.0.2.22 null",
    "'', sorry_server 192.0.2.22 80, 192.0.2.22 null",
    "'', real_server 192.0.2.22 80 {;lvs_method TUN;}, 192.0.2.22 null",
    "real_server 192.0.2.22 80 {;}, real_server 192.0.2.22 80 {;weight 0;}, ''",
    "real_server 192.0.2.22 80 {;weight 0;}, real_server 192.0.2.22 80 {;}, 192.0.2.22 null",
    "real_server 192.0.2.22 80 {;lvs_method NAT;}, real_server 192.0.2.22 80 {;}, 192.0.2.22 null"
  })
  void serversThatNewlyGetTheVipAreListed(String before, String after, String expected) {
    var uses = inspect(service(FIRST + before), service(FIRST + after)).vips();
    assertThat(uses.stream().map(u -> String.join(",", u.servers()) + " " + u.obstacle()))
        .isEqualTo(expected.isEmpty() ? List.of() : List.of(expected));
    assertThat(uses).allMatch(use -> use.witnesses().contains("192.0.2.21"));
  }

  @ParameterizedTest
  @CsvSource({
    "DR, 80, NAT, 8080, 8080 null",
    "NAT, 80, NAT, 8080, 8080 null",
    "NAT, 80, FNAT, 80, 80 true",
    "FNAT, 80, FNAT;local_address 192.0.2.5, 80, 80 true",
    "FNAT, 80, FNAT;persistence_timeout 9, 80, ''"
  })
  void eachChangedWayOfAQuietServiceIsListed(
      String oldKind, int oldPort, String kind, int port, String expected) {
    String form = service("real_server 192.0.2.21 %d {;}").replace("DR", "%s");
    assertThat(inspect(form.formatted(oldKind, oldPort), form.formatted(kind, port)).vips())
        .map(use -> use.port() + " " + use.way().full())
        .isEqualTo(expected.isEmpty() ? List.of() : List.of(expected));
  }

  @Test
  void aNewAddressOfAGroupIsProbedOnAllItsServers() {
    String grouped =
        "virtual_server_group g {;192.0.2.10 80;%s};"
            + service(FIRST).replace("192.0.2.10 80", "group g");
    assertThat(inspect(grouped.formatted(""), grouped.formatted("192.0.2.9 443;")).vips())
        .singleElement()
        .matches(u -> u.vip().equals("192.0.2.9") && u.port() == 443 && u.witnesses().isEmpty());
  }

  @Test
  void onlyTcpCanBeProbed() {
    assertThat(inspect("", service(FIRST).replace("TCP", "UDP")).vips().getFirst().obstacle())
        .isNotNull();
  }
}
