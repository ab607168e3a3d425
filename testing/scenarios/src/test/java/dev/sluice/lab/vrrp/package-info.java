/** VRRP between real daemons, in namespaces: sluice with keepalived, FRR and itself. */
@org.jspecify.annotations.NullMarked
package dev.sluice.lab.vrrp;
