# Passwords for trying the shop on your own machine. Everybody knows them, so give each real environment a
# Secret of its own with these three keys.
apiVersion: v1
kind: Secret
metadata:
  name: storefront
stringData:
  email: admin@shop.example
  password: sample-admin-password
  checkout-password: sample-checkout-password
