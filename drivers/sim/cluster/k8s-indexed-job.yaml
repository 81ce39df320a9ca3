# A sweep as an Indexed Job: each pod plays its share of the seeds.
#   kubectl create configmap tom-sim-scenario --from-file=scenario.toml=../scenarios/02-steady-unicast.toml
#   kubectl apply -f k8s-indexed-job.yaml
# Put in: an image with `tom-sim` in it, and a volume all pods may write.
apiVersion: batch/v1
kind: Job
metadata:
  name: tom-sim-sweep
spec:
  completionMode: Indexed
  # PARTS below is the same number.
  completions: 100
  parallelism: 20
  # A pod that was lost is started again; one that found something wrong is not, it would find it again.
  backoffLimitPerIndex: 3
  podFailurePolicy:
    rules:
      - action: FailIndex
        onExitCodes:
          containerName: sweep
          operator: In
          values: [1, 2, 3, 4, 5]
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
  ttlSecondsAfterFinished: 604800
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        fsGroup: 65532
      containers:
        - name: sweep
          image: tom-sim:latest
          # JOB_COMPLETION_INDEX is set by Kubernetes.
          env:
            - { name: FIRST, value: "1" }
            - { name: LAST, value: "100000" }
            - { name: PARTS, value: "100" }
            # More flags for the sweep, such as "--set topology.loss=1%,5%".
            - { name: FLAGS, value: "" }
          command: ["/bin/sh", "-eufc"]
          args:
            - |
              INDEX=$JOB_COMPLETION_INDEX
              # share: begin
              # Part INDEX of PARTS, from 0 on: a whole share of FIRST..LAST, and one seed more for the first of them.
              COUNT=$((LAST - FIRST + 1))
              EACH=$((COUNT / PARTS)) MORE=$((COUNT % PARTS))
              FROM=$((FIRST + INDEX * EACH + (INDEX < MORE ? INDEX : MORE)))
              TO=$((FROM + EACH - (INDEX < MORE ? 0 : 1)))
              if [ "$FROM" -gt "$TO" ]; then echo "part $INDEX of $PARTS: no seed is left for it"; exit 0; fi
              # share: end
              exec tom-sim sweep /scenario/scenario.toml --seeds "$FROM..$TO" --out "/out/part-$INDEX" --jobs 2 --quiet $FLAGS
          resources:
            requests: { cpu: "2", memory: 1Gi }
            limits: { cpu: "2", memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: scenario, mountPath: /scenario, readOnly: true }
            - { name: out, mountPath: /out }
      volumes:
        - name: scenario
          configMap: { name: tom-sim-scenario }
        - name: out
          persistentVolumeClaim: { claimName: tom-sim-out }
