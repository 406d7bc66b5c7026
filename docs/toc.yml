- name: Overview
  href: README.md
- name: Which API and package?
  href: choosing.md
- name: Glossary
  href: glossary.md
- name: Tutorials
  items:
    - href: tutorials/akka-service.md
    - href: tutorials/web-page.md
    - href: tutorials/operator.md
    - href: tutorials/researcher.md
- name: Recipes
  items:
    - href: recipes/install.md
    - href: recipes/consume.md
    - href: recipes/failed-messages.md
    - href: recipes/cluster.md
    - href: recipes/migrate.md
    - href: recipes/change-messages.md
    - href: recipes/backplanes.md
    - href: recipes/discovery.md
    - href: recipes/embedding.md
    - href: recipes/make-claims.md
    - href: recipes/pages.md
    - href: recipes/rooms.md
    - href: recipes/deploy.md
    - href: recipes/secure.md
    - href: recipes/monitor.md
    - href: recipes/relays.md
    - href: recipes/pbm.md
    - href: ../docker/README.md
    - href: ../docker/kubernetes/README.md
    - href: ../docker/shop/README.md
    - href: recipes/experiments.md
- name: Reference
  items:
    - href: reference/topics.md
    - href: reference/handlers.md
    - href: reference/guarantees.md
    - href: reference/log-file.md
    - href: reference/hosting.md
    - href: reference/mediator.md
    - href: reference/serialization.md
    - href: reference/backplane-guarantees.md
    - href: reference/peer.md
    - href: reference/browser-client.md
    - href: reference/commands.md
    - href: reference/command-line.md
    - href: reference/configuration.md
    - href: reference/settings.md
    - href: reference/admin.md
    - href: reference/metrics.md
    - href: reference/limits.md
    - href: reference/platforms.md
    - href: reference/simulator.md
    - href: reference/protocol.md
    - href: reference/browser-protocol.md
    - href: ../tests/HyperToken.Benchmarks/RESULTS.md
- name: Explanation
  items:
    - href: explanation/architecture.md
    - href: explanation/kademlia.md
    - href: explanation/broadcast.md
    - href: explanation/congestion.md
    - href: explanation/supernodes.md
    - href: explanation/low-latency.md
    - href: explanation/regions.md
    - href: explanation/log.md
    - href: explanation/claims.md
    - href: explanation/federation.md
    - href: explanation/security.md
    - href: explanation/simulation.md
    - href: explanation/original-design.md
- name: Project
  items:
    - href: CONTRIBUTING.md
    - href: SECURITY.md
    - href: ../RELEASE_NOTES.md
