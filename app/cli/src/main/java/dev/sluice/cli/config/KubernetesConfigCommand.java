package dev.sluice.cli.config;

import dev.sluice.api.ExitCode;
import dev.sluice.cli.command.Subcommand;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code sluice kubernetes-config}, which prints a Kubernetes manifest with the service
 * account, token and RBAC rules that sluice's {@code kubernetes} block needs.
 */
public final class KubernetesConfigCommand implements Subcommand {
  private static final String MANIFEST =
      """
      apiVersion: v1
      kind: ServiceAccount
      metadata: {name: sluice, namespace: kube-system}
      ---
      apiVersion: v1
      kind: Secret
      type: kubernetes.io/service-account-token
      metadata:
        name: sluice
        namespace: kube-system
        annotations: {kubernetes.io/service-account.name: sluice}
      ---
      apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata: {name: sluice}
      rules:
        - {apiGroups: [""], resources: [services, nodes], verbs: [list, watch]}
        - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
        - {apiGroups: [""], resources: [services/status], verbs: [patch]}
        - {apiGroups: [""], resources: [events], verbs: [create]}
      ---
      apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata: {name: sluice}
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: sluice}
      subjects:
        - {kind: ServiceAccount, name: sluice, namespace: kube-system}
      """;

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Prints a Kubernetes manifest with a service account and its token. The account"
                + " has only the permissions that the 'kubernetes' block needs. The command needs"
                + " no running daemon.");
  }

  @Override
  public List<Example> examples() {
    return List.of(
        new Example("Create the service account", "sluice kubernetes-config | kubectl apply -f -"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    context.terminal().out().print(MANIFEST);
    context.terminal().out().flush();
    return ExitCode.OK;
  }
}
