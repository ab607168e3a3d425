package dev.sluice.lab;

import dev.sluice.lab.SnmpComparison.Explained;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Every table of VRRP, BFD and the trackers, beside keepalived's. */
@Tag("netns")
@Tag("keepalived")
@ExtendWith(LabExtension.class)
@Tag("rest")
class SnmpVrrpWalkTest {
  private static final List<Explained> EXPLAINED =
      List.of(
          new Explained("K.1.1.0: .* \\| STRING: \"sluice .*", "the program's own name"),
          new Explained(
              "K.1.3.5.1.2.1: - \\| .*ops@example.org.*", "keepalived shows no recipients"),
          new Explained(
              "K.2.3.1.28.3: INTEGER: 2 \\| INTEGER: 1",
              "keepalived forgets promote_secondaries on a virtual MAC, which has it anyway"),
          new Explained(
              "K.2.6.1.7.3.1: INTEGER: \\d+ \\| INTEGER: \\d+",
              "the index of a virtual MAC's device, which each has made anew"),
          new Explained(
              "K.2.6.1.11.[2-5].[12]: INTEGER: 2 \\| INTEGER: 1",
              "they are advertised; keepalived says so only of the first instance's"),
          new Explained(
              "K.2.9.1.12.1: Gauge32: 0 \\| Gauge32: 60000000",
              "without a timeout, the interval is one"),
          new Explained(
              "K.2.11.1.6.1.3.2: - \\| Gauge32: 1", "the weight of a next hop without one"),
          new Explained(
              "V2.(1.3|2.4).1.\\d+.(3.54|4.55): - \\| .*",
              "keepalived's walk of VRRP-MIB ends after the first instance"),
          new Explained(
              "V2.1.3.1.7.2.51: IpAddress: 0.0.0.0 \\| IpAddress: 10.94.1.1",
              "RFC 2787: the master's address, also where that is this router"),
          new Explained(
              "V(2.1.3.1.13|3.1.1.1.1.12)[.\\d]+: Timeticks: .* \\| Timeticks: .*", "clocks"),
          new Explained(
              "notification: K.2.10.0.2 .*\"tracking\" K.2.3.1.4 = INTEGER: 3 .* \\| -",
              "keepalived passes through FAULT while it starts"));

  private static final List<Explained> OLDER =
      List.of(new Explained("K.(1.12|2.3.1.36|2.9.1.1[012]).\\d: - \\| .*", "new in 2.3"));

  private static final String CONFIGURATION =
      """
      global_defs {
        router_id lb1
        notification_email {
          ops@example.org
        }
        notification_email_from lb1@example.org
        smtp_server 127.0.0.1
        script_user root
        enable_snmp_vrrp
        enable_snmp_rfc
        enable_traps
        snmp_socket unix:SOCKET
      }
      vrrp_script good {
        script "/usr/bin/true one"
        interval 60
        weight -20
      }
      vrrp_script bad {
        script "/usr/bin/false"
        interval 30
        timeout 20
        rise 2
        weight -7
      }
      track_file level {
        file LEVEL
        weight 2
      }
      vrrp_track_process absent {
        process no-such-program
        weight -3
        quorum 2
      }
      bfd_instance peer {
        neighbor_ip 10.94.1.9
        weight -5
      }
      static_ipaddress {
        10.94.1.50/24 dev eth0
      }
      static_routes {
        10.94.2.0/24 via 10.94.1.9 dev eth0
      }
      static_rules {
        to 10.94.9.0/24 table 109 priority 400
      }
      vrrp_sync_group pair {
        group {
          web
          six
        }
        track_interface {
          eth1 weight -4
        }
        track_script {
          good
        }
        sync_group_tracking_weight
        notify_master "/usr/bin/true group"
      }
      vrrp_instance web {
        state BACKUP
        interface eth0
        virtual_router_id 51
        priority 100
        advert_int 1
        garp_master_delay 7
        authentication {
          auth_type PASS
          auth_pass secret
        }
        virtual_ipaddress {
          10.94.1.100/24
          10.94.1.101/24 label eth0:1
        }
        virtual_ipaddress_excluded {
          10.94.1.102/24 brd 10.94.1.255
        }
        virtual_routes {
          10.94.3.0/24 via 10.94.1.9 dev eth0 metric 20 table 101 src 10.94.1.1 mtu 1400
          blackhole 10.94.4.0/24
          10.94.5.0/24 nexthop via 10.94.1.8 dev eth0 weight 2 nexthop via 10.94.1.9 dev eth0
        }
        virtual_rules {
          from 10.94.1.100 table 101 priority 500
          fwmark 7/0xff iif eth0 priority 501 prohibit
        }
        notify "/usr/bin/true changed"
      }
      vrrp_instance six {
        interface eth0
        virtual_router_id 52
        priority 110
        advert_int 1
        virtual_ipaddress {
          fe80::52/64
          2001:db8::52/64
        }
        virtual_routes {
          2001:db8:5::/64 via fe80::9 dev eth0 metric 30
        }
      }
      vrrp_instance tracking {
        state MASTER
        version 3
        interface eth1
        use_vmac
        virtual_router_id 53
        priority 120
        advert_int 0.5
        promote_secondaries
        virtual_ipaddress {
          10.94.6.100/24
        }
        track_interface {
          eth0 weight 5 reverse
        }
        track_script {
          bad
          good weight 3
        }
        track_file {
          level
        }
        track_process {
          absent
        }
        track_bfd {
          peer
        }
        notify_master "/usr/bin/true master"
        notify_backup "/usr/bin/true backup"
        notify_fault "/usr/bin/true fault"
        notify_stop "/usr/bin/true stop"
        notify_deleted
      }
      vrrp_instance waiting {
        interface eth1
        virtual_router_id 54
        priority 90
        advert_int 200
        preempt_delay 30
        dont_track_primary
        unicast_src_ip 10.94.6.1
        unicast_peer {
          10.94.6.2
        }
        virtual_ipaddress {
          10.94.6.101/24
        }
      }
      vrrp_instance broken {
        interface eth2
        virtual_router_id 55
        priority 80
        nopreempt
        virtual_ipaddress {
          10.94.7.100/24
        }
      }
      """;

  @Test
  void saysWhatKeepalivedSays(Lab lab) throws IOException {
    Requirements.root();
    SnmpMachine machine = SnmpMachine.in(lab);
    LabHost host = machine.host();
    lab.segment("second").join(host, "eth1", "10.94.6.1/24");
    lab.segment("third").join(host, "eth2", "10.94.7.1/24");
    host.ip("link", "set", "eth2", "down");
    host.ip("address", "flush", "dev", "eth0", "scope", "link");
    host.ip("address", "add", "fe80::1/64", "dev", "eth0", "nodad");
    Path level = Files.writeString(machine.folder().resolve("level"), "4\n");
    new SnmpComparison(
            machine,
            CONFIGURATION
                .replace("SOCKET", machine.socket().toString())
                .replace("LEVEL", level.toString()),
            Map.of(
                "K.2.1.1.3.1", "INTEGER: 2",
                "K.2.3.1.4.3", "INTEGER: 2",
                "K.2.3.1.4.4", "INTEGER: 1",
                "K.2.9.1.6.1", "INTEGER: 3",
                "K.2.9.1.6.2", "INTEGER: 2"))
        .check(500, EXPLAINED, OLDER);
  }
}
