package dev.sluice.lab.floating;

import static dev.sluice.announce.provider.FloatingIpOperation.CHECK;
import static dev.sluice.announce.provider.FloatingIpOperation.READ;
import static dev.sluice.announce.provider.FloatingIpOperation.TAKE;
import static dev.sluice.lab.floating.ProvidersTest.assertRefused;
import static dev.sluice.lab.floating.Tenant.holder;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.announce.provider.FloatingIpClient;
import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.provider.FloatingIpResponse.Reason;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabExtension;
import dev.sluice.lab.Requirements;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Elastic IPs and routes against moto, which also checks signatures and policies. */
@Tag("netns")
@ExtendWith(LabExtension.class)
@Tag("rest")
class MotoTest {
  private static final String MOTO = "http://" + Cloud.ROUTER + ":5000";
  private static final FloatingIpResponse DONE = new FloatingIpResponse.Done();

  private Tenant tenant;
  private String user = "nobody:none";

  @Test
  void elasticIpsAndRoutesMove(Lab lab) throws Exception {
    start(lab);
    String reader = createUser("reader", "ec2:Describe*");
    String credentials = createUser("lb", "*");
    String vpc = ec2("vpcId", "CreateVpc&CidrBlock=10.0.0.0/16");
    String subnet = ec2("subnetId", "CreateSubnet&CidrBlock=10.0.0.0/24&VpcId=" + vpc);
    String ours = ec2("networkInterfaceId", "CreateNetworkInterface&SubnetId=" + subnet);
    String theirs = ec2("networkInterfaceId", "CreateNetworkInterface&SubnetId=" + subnet);
    String common = "region eu-central-1\ntoken_file %s\nserver_id ".formatted(tenant.tokenFile);

    String elastic = ec2("publicIp", "AllocateAddress&Domain=vpc");
    FloatingIpClient here = tenant.client(elastic, MOTO, "provider aws_elastic\n" + common + ours);
    assertThat(holder(here)).isEqualTo("null");
    assertThat(tenant.client(elastic, MOTO, "provider aws_elastic\n" + common + theirs).call(TAKE))
        .isEqualTo(DONE);
    assertThat(here.call(CHECK)).isEqualTo(DONE);
    assertThat(holder(here)).as("a check moves nothing").isEqualTo(theirs);
    assertThat(here.call(TAKE)).isEqualTo(DONE);
    assertThat(ec2("networkInterfaceId", "DescribeAddresses")).isEqualTo(ours);

    String first = ec2("routeTableId", "CreateRouteTable&VpcId=" + vpc);
    String second = ec2("routeTableId", "CreateRouteTable&VpcId=" + vpc);
    String route =
        "CreateRoute&DestinationCidrBlock=203.0.113.10/32&RouteTableId=%s&NetworkInterfaceId=%s";
    FloatingIpClient routed =
        tenant.client(
            Cloud.ADDRESS,
            MOTO,
            "provider aws_route\nroute_table %s\nroute_table %s\n%s"
                .formatted(first, second, common + ours));
    String _ = ec2("return", route.formatted(first, ours));
    assertRefused(routed.call(READ), Reason.DENIED, second + " has no route");
    String _ = ec2("return", route.formatted(second, theirs));
    assertThat(holder(routed)).isEqualTo(theirs);
    assertThat(routed.call(TAKE)).isEqualTo(DONE);
    assertThat(holder(routed)).isEqualTo(ours);
    String bare = ec2("routeTableId", "CreateRouteTable&VpcId=" + vpc);
    String lines = "provider aws_route\nroute_table %s\nroute_table %s\n".formatted(bare, second);
    assertRefused(
        tenant.client(Cloud.ADDRESS, MOTO, lines + common + theirs).call(TAKE),
        Reason.DENIED,
        bare);
    assertThat(holder(routed)).as("the other table has followed").isEqualTo(theirs);

    // The real launcher, for the plugin's class loader.
    Path file =
        Files.writeString(
            lab.folder("conf").resolve("sluice.conf"),
            Tenant.file(elastic, MOTO, "provider aws_elastic\n" + common + theirs));
    assertThat(
            tenant
                .server
                .run(
                    Requirements.launcher().toString(),
                    "doctor",
                    "-f",
                    file.toString(),
                    "--runtime-dir",
                    lab.folder("run").toString())
                .out())
        .contains(
            "held by %s; this director (%s) has permission to move it".formatted(ours, theirs));

    Files.writeString(tenant.tokenFile, reader);
    assertThat(holder(here)).isEqualTo(ours);
    assertRefused(here.call(CHECK), Reason.DENIED, "HTTP 403");
    Files.writeString(
        tenant.tokenFile, credentials.replace("secret_access_key = ", "secret_access_key = x"));
    assertRefused(here.call(READ), Reason.DENIED, "AuthFailure");
  }

  private void start(Lab lab) throws Exception {
    Requirements.tool("curl", "curl");
    Path moto = Requirements.launcher().resolveSibling(".build/moto/bin/moto_server");
    Assumptions.assumeTrue(
        Files.isExecutable(moto),
        "needs moto: ./dev setup fetches it where micromamba is installed");
    tenant = new Tenant(lab);
    new Ec2Cloud(tenant.router).start();
    tenant.router.start(
        "moto",
        List.of(moto.toString(), "-H", Cloud.ROUTER, "-p", "5000"),
        Map.of("INITIAL_NO_AUTH_ACTION_COUNT", "6", "MOTO_EC2_LOAD_DEFAULT_AMIS", "false"));
    lab.await("moto to listen", () -> tenant.router.isListening(Cloud.ROUTER, 5000));
  }

  /** Spends three of the calls that need no signature; returns the credentials file. */
  private String createUser(String name, String actions) throws IOException {
    String _ = call("iam", "UserName", "CreateUser&UserName=" + name);
    String _ =
        call(
            "iam",
            "RequestId",
            "PutUserPolicy&UserName=" + name + "&PolicyName=all&PolicyDocument=" + policy(actions));
    String key = post("iam", "CreateAccessKey&UserName=" + name);
    user = element("AccessKeyId", key) + ":" + element("SecretAccessKey", key);
    String credentials =
        "[default]\naws_access_key_id = " + user.replace(":", "\naws_secret_access_key = ") + "\n";
    Files.writeString(tenant.tokenFile, credentials);
    return credentials;
  }

  private static String policy(String actions) {
    return URLEncoder.encode(
        "{\"Version\":\"2012-10-17\",\"Statement\":[{\"Effect\":\"Allow\",\"Action\":\"%s\",\"Resource\":\"*\"}]}"
            .formatted(actions),
        StandardCharsets.UTF_8);
  }

  private String ec2(String element, String action) {
    return call("ec2", element, action);
  }

  private String call(String service, String element, String action) {
    return element(element, post(service, action));
  }

  private String post(String service, String action) {
    String version = service.equals("ec2") ? "2016-11-15" : "2010-05-08";
    return tenant.server.exec(
        "curl",
        "-sS",
        "--noproxy",
        "*",
        "--aws-sigv4",
        "aws:amz:eu-central-1:" + service,
        "--user",
        user,
        "-d",
        "Action=" + action.replace("/", "%2F") + "&Version=" + version,
        MOTO + "/");
  }

  private static String element(String name, String xml) {
    Matcher found = Pattern.compile("<" + name + ">([^<]*)<").matcher(xml);
    assertThat(found.find()).as("%s in %s", name, xml).isTrue();
    return found.group(1);
  }
}
