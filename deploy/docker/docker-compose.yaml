# Three voters and a read replica of another region, on one machine, to try it: see README.md.
x-node: &node
  image: strongroom:0.5.0
  restart: unless-stopped
  read_only: true
  tmpfs:
    - /tmp
  cap_drop:
    - ALL
  security_opt:
    - no-new-privileges:true
  ulimits:
    # One byte and not 0, which a kernel that hands core dumps to a program ignores.
    core: 1
  stop_grace_period: 30s

services:
  # A fresh volume belongs to root; the nodes are not.
  volumes-owner:
    image: strongroom:0.5.0
    user: "0"
    entrypoint: ["chown", "10001:10001", "/seal", "/join"]
    volumes:
      - seal:/seal
      - join:/join
  strongroom-1:
    <<: *node
    hostname: strongroom-1
    volumes:
      - ./config/strongroom-1.yaml:/etc/strongroom/node.yaml:ro
      - data-1:/var/lib/strongroom
      - seal:/seal
      - join:/join
    ports:
      - 127.0.0.1:8200:8200
    depends_on:
      volumes-owner:
        condition: service_completed_successfully
  strongroom-2:
    <<: *node
    hostname: strongroom-2
    volumes:
      - ./config/strongroom-2.yaml:/etc/strongroom/node.yaml:ro
      - data-2:/var/lib/strongroom
      - seal:/seal
      - join:/join
    depends_on:
      strongroom-1:
        condition: service_healthy
  strongroom-3:
    <<: *node
    hostname: strongroom-3
    volumes:
      - ./config/strongroom-3.yaml:/etc/strongroom/node.yaml:ro
      - data-3:/var/lib/strongroom
      - seal:/seal
      - join:/join
    depends_on:
      strongroom-1:
        condition: service_healthy
  strongroom-4:
    <<: *node
    hostname: strongroom-4
    volumes:
      - ./config/strongroom-4.yaml:/etc/strongroom/node.yaml:ro
      - data-4:/var/lib/strongroom
      - seal:/seal
      - join:/join
    depends_on:
      strongroom-1:
        condition: service_healthy

volumes:
  data-1:
  data-2:
  data-3:
  data-4:
  seal:
  join:
