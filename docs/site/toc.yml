- name: Manual
  href: ../
  topicHref: ../README.md
- name: API
  href: ../../artifacts/api/
