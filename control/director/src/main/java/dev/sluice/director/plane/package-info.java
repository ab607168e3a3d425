/** What the director knows of its forwarding plane. */
@NullMarked
package dev.sluice.director.plane;

import org.jspecify.annotations.NullMarked;
